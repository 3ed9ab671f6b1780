package auditor

import (
	"iter"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// This file keeps the tests that share a cluster from paying for the topics of earlier tests. A topic is clean if a report
// has judged all of it without a finding or a note, and nothing has happened to it since. A later report would come to the
// same result, so it skips the topic. No finding is cached: a topic that has one is judged each time.
//
// Code that changes evidence gets its partition from [Ledger.edit], as all lookups for a request do, and earlier attempts
// from [Ledger.editing]. An event that can change any log or committed offset, such as a crash, must call [Ledger.touchAll]. A rule whose
// result can change while the evidence stays sets [partitionEvidence.provisional]. The twin skips nothing, and so checks all three.
// Code that only forgets evidence needs none of them, because a clean topic was judged with all of it.

// skipping is implemented by [Logs] that no client can change without the ledger's knowledge.
type skipping interface {
	// SkipsCleanTopics reports whether this report may skip clean topics. It then misses a bug that damages an idle log.
	SkipsCleanTopics() bool
}

// edit returns a partition, or nil. The caller may change it and its attempts until it releases mu, because the next report
// judges the partition again.
func (l *Ledger) edit(id log.PartitionID) *partitionLedger {
	p := l.partitions[id]
	if p != nil {
		l.touch(p)
	}
	return p
}

func (l *Ledger) touch(p *partitionLedger) {
	p.changes++
	l.index.edited[p.id.Topic] = true
	l.ends.setMoved(p.id, true)
}

// editing is [Ledger.edit] for those of some attempts that match. The partitions of the others stay clean.
func (l *Ledger) editing(attempts iter.Seq[*attempt], matches func(*attempt) bool) iter.Seq[*attempt] {
	return func(yield func(*attempt) bool) {
		for a := range attempts {
			if !matches(a) {
				continue
			}
			l.touch(a.partition)
			if !yield(a) {
				return
			}
		}
	}
}

func (l *Ledger) touchAll() { l.changes++ }

// version grows with each change that can concern all partitions. It is never 0. The caller holds mu.
func (l *Ledger) version() int64 { return 1 + l.changes + l.interference.Count() }

// topicIndex saves a report the look at each clean topic. While the ledger has this version, each topic is in one of the maps.
type topicIndex struct {
	version int64
	edited  map[log.TopicID]bool            // those that may not be clean
	others  map[string]map[log.TopicID]bool // by name, for expectations
}

// topicsToJudge returns the part of [Ledger.byTopic] that is not clean, or has expectations. The caller holds mu.
func (l *Ledger) topicsToJudge(expected []Expectation) map[log.TopicID][]*partitionLedger {
	s, version := &l.index, l.version()
	if s.version != version {
		s.version = version
		s.others = map[string]map[log.TopicID]bool{}
		for id := range l.byTopic {
			s.edited[id] = true
		}
	}
	isExpected := map[string]bool{}
	for _, x := range slices.Concat(l.expected, expected) {
		isExpected[x.Topic] = true
		maps.Copy(s.edited, s.others[x.Topic])
	}
	isDue := func(p *partitionLedger) bool { return p.cleanAt != version+p.changes || isExpected[p.topic] }
	topics, due := map[log.TopicID][]*partitionLedger{}, map[log.TopicID]bool{}
	for id := range s.edited {
		if slices.ContainsFunc(l.byTopic[id], isDue) {
			topics[id] = l.byTopic[id]
			due[id] = true
			continue
		}
		for _, p := range l.byTopic[id] {
			s.addOther(p)
		}
	}
	s.edited = due // A map that was large once stays slow.
	return topics
}

func (s *topicIndex) addOther(p *partitionLedger) {
	if s.others[p.topic] == nil {
		s.others[p.topic] = map[log.TopicID]bool{}
	}
	s.others[p.topic][p.id.Topic] = true
}

func (s *topicIndex) forget(p *partitionLedger) {
	delete(s.edited, p.id.Topic)
	delete(s.others[p.topic], p.id.Topic)
	if len(s.others[p.topic]) == 0 {
		delete(s.others, p.topic)
	}
}

// mayChange reports whether the verdict on a partition can change without an edit. The caller holds mu.
func (l *Ledger) mayChange(p *partitionLedger) bool {
	leader := l.nodes[p.leader.Broker]
	return (leader.ongoing() && !p.deleted) || // The ledger hears of a crash before it happens.
		(p.compacted && p.hasISRChanged) || // The cleaner may remove a tombstone or a marker that a replica has missed.
		slices.ContainsFunc(p.acked, func(r offsetRange) bool { return r.txn.mayChange() }) ||
		slices.ContainsFunc(p.lost, func(x loss) bool { return x.txn.mayChange() }) ||
		slices.ContainsFunc(p.transactional, func(b transactionalBatch) bool { return b.txn.mayChange() })
}

// mayChange reports whether records are in a transaction whose producer has not ended it.
func (t *transaction) mayChange() bool { return t != nil && !t.ended }

// noteClean records the topics about which the draft says nothing. Expectations must not have been compared yet, because they
// count only for one report.
func (s *snapshot) noteClean() {
	mentioned := s.draft.topics()
	var clean []*partitionEvidence
	for _, e := range s.topics {
		for _, p := range e.partitions {
			hasLog := p.copies == nil && e.exists(p)
			if !mentioned[p.topic] && !p.provisional && (hasLog || p.deleted) {
				clean = append(clean, p)
			}
		}
	}
	s.ledger.mu.Lock()
	defer s.ledger.mu.Unlock()
	for _, p := range clean {
		if own := s.ledger.partitions[p.id]; own != nil {
			own.cleanAt = s.version + p.changes // Both are from the snapshot, so a later change still counts.
		}
	}
}

// topics returns the topics about which the draft says anything.
func (d *draft) topics() map[string]bool {
	names := map[string]bool{}
	for _, f := range d.Findings {
		names[f.Topic] = true
	}
	for _, b := range d.breaches {
		names[b.Topic] = true
	}
	for _, n := range d.Basis.Notes {
		names[n.Topic] = true
	}
	for name := range d.repeats {
		names[name] = true
	}
	return names
}

// names returns the topics whose replicas are compared. Of the internal ones, only that of the groups has transactions.
func (s *snapshot) names(all replicated) map[log.TopicID]string {
	internal, ok := s.logs.(coordinated)
	if !s.skipsClean || !ok {
		return all.Names()
	}
	names := map[log.TopicID]string{internal.GroupPartition("").Topic: groupsTopic}
	for id, e := range s.topics {
		names[id] = e.name
	}
	return names
}
