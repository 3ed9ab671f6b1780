package auditor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file compares a topic with the calls of Sent. It counts the records with each id. sent_identify.go finds the ids
// in what the other rules have reported, and sent_findings.go combines both. sent_evidence.go and sent_elsewhere.go add
// what helps to understand the result.

// Sent returns an empty list of calls for [Expectation.Sent], and tells it when the topic stores records. It is for
// minikafka's own packages.
func (l *Ledger) Sent(topic string) *sent.Calls {
	calls := sent.New()
	if l == nil {
		return calls
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.byTopic[l.topics[topic]] {
		calls.NoteStored(p.id, sent.Position{Epoch: knownEpoch(p.leader.Epoch, l.Outside), Offset: p.end - 1})
	}
	l.calls[topic] = append(l.calls[topic], calls)
	return calls
}

// noteStored tells the calls of Sent how far their topics have come. The caller holds mu.
func (l *Ledger) noteStored(appends []Append) {
	for i := range appends {
		a := &appends[i]
		if len(l.calls[a.Topic]) == 0 || a.Last < 0 {
			continue
		}
		l.calls[a.Topic] = slices.DeleteFunc(l.calls[a.Topic], (*sent.Calls).HasEnded)
		for _, calls := range l.calls[a.Topic] {
			calls.NoteStored(a.ID, sent.Position{Epoch: knownEpoch(a.Epoch, l.Outside), Offset: a.Last})
		}
	}
}

// knownEpoch is 0 behind a proxy, which may learn of a new leader epoch only after its first records.
func knownEpoch(epoch int32, outside bool) int32 {
	if outside {
		return 0
	}
	return epoch
}

// sentCalls are the calls of Sent for a topic.
type sentCalls struct {
	Expectation
	// made are those from before the ledger's snapshot. A later call may be about a commit that the snapshot lacks.
	made *sent.Calls
}

// snapshotCalls returns the calls so far, by topic. Later expectations replace earlier ones. The caller holds mu.
func snapshotCalls(all []Expectation) map[string]sentCalls {
	calls := map[string]sentCalls{}
	for _, x := range all {
		if x.Sent != nil {
			calls[x.Topic] = sentCalls{x, x.Sent.Snapshot()}
		}
	}
	return calls
}

// sentCheck compares the topics of a name with the calls of Sent.
type sentCheck struct {
	*sent.Tally
	topic  string
	start  expectationStart
	topics []*evidence
	report *draft
	// findings are those of the other rules, and audited has their records by id.
	findings []audit.Finding
	audited  *auditedRecords
	// elsewhere names another topic that has an absent id.
	elsewhere map[sent.Number]string
	// whole is set if the logs show all that was stored since the start.
	whole bool
	// unread counts the records that were stored, but that the logs do not show. It is nil if the ledger does not know all of them.
	unread map[sent.Number]copyCount
	// sequential is set if the calls have one caller, such as a callback. Only then do the reorderings count that the other
	// rules have found, because the records of concurrent senders have no order.
	sequential bool
	// clientsWrite is set if the logs have records that are not seeded.
	clientsWrite bool
	keys         keySpread
}

// copyCount counts the records with an id.
type copyCount struct{ ofClients, seeded int32 }

// compareSent reports the ids that are lost, duplicated or reordered. all has every topic by its name, and
// topicsOf returns those to compare with some calls.
func (s *snapshot) compareSent(all map[string][]*evidence, topicsOf func(Expectation) []*evidence) {
	if len(s.calls) == 0 {
		return
	}
	findings := s.draft.take(func(topic string) bool { return s.calls[topic].made != nil })
	checks := map[string]*sentCheck{}
	for _, calls := range lists.ByKey(s.calls) {
		checks[calls.Topic] = countSent(calls, topicsOf(calls.Expectation), findings[calls.Topic])
	}
	if absent := absentIDsOf(checks); len(absent.byText) > 0 {
		s.draft.Basis.NeedsAllTopics = true
		absent.findElsewhere(all)
	}
	for _, c := range lists.ByKey(checks) {
		s.calls[c.topic].Sent.NoteCoverage(c.conclude())
	}
}

// countSent counts the records with each id. findings are those that the other rules have for the topic.
func countSent(calls sentCalls, topics []*evidence, findings []audit.Finding) *sentCheck {
	c := &sentCheck{
		Tally: calls.made.Tally(), topic: calls.Topic, start: calls.start, topics: topics, report: topics[0].report,
		findings: findings, elsewhere: map[sent.Number]string{},
		whole: !topics[0].closed, keys: keySpread{partitions: map[uint64]log.PartitionID{}},
	}
	if c.whole {
		c.unread = map[sent.Number]copyCount{}
	}
	_, firstError := calls.made.Failures()
	c.report.Basis.Sent[c.topic] = basis.SendTotal{Calls: c.Calls, Successes: c.Successes, FirstError: firstError}
	for _, e := range topics {
		for _, p := range e.sortedPartitions() {
			if !c.read(e, p) {
				c.whole = false
				c.recall(e, p)
			}
		}
	}
	c.audited = c.identifyFindings()
	c.Finish()
	c.sequential = c.HasOneCaller()
	return c
}

// conclude adds the topic's findings to the report.
func (c *sentCheck) conclude() sent.Coverage {
	if !c.Visible && len(c.elsewhere) == 0 && c.Strangers > 0 && c.Successes > 0 {
		c.report.omit(c.topic, needAttempts, sent.Unrecognized(c.topic), fmt.Sprintf(
			"the topic has %s, but none contains an id that was passed to %s, such as %q. If the ids are readable, their records were never sent. "+
				"If the payload is encoded or compressed, choose an id that stays readable in the key, the value or a header",
			basis.RecordsText(c.Strangers), callsite.Method(c.Site(&c.IDs[0]), "Sent"), basis.Visible(c.IDs[0].Text, 60)))
		for _, f := range c.findings {
			c.report.add(f)
		}
		return sent.Coverage{Unrecognized: true}
	}
	if !c.whole {
		c.report.omit(c.topic, needAttempts, sent.Unread(c.topic), "a part of the log was deleted, or cannot be read")
	}
	c.replaceFindings()
	seeded := c.warnOfSeeds()
	c.warnOfSpreadKey()
	return sent.Coverage{Unread: !c.whole, SpreadKey: c.keys.key, OnlySeeded: seeded, Swapped: c.swapped()}
}

// swapped returns [sent.Coverage.Swapped]. A duplicate does not count, because the log may have only its second copy left.
func (c *sentCheck) swapped() [2]string {
	for i := range c.IDs {
		if id := &c.IDs[i]; id.Behind > 0 && c.audited.first(sent.Number(i), audit.Duplicated) == nil {
			return [2]string{id.Text, c.IDs[id.Behind].Text}
		}
	}
	return [2]string{}
}

func (e *evidence) sortedPartitions() []*partitionEvidence {
	return lists.Map(slices.Sorted(maps.Keys(e.partitions)), func(number int32) *partitionEvidence { return e.partitions[number] })
}

func (e *evidence) isSeeded(p *partitionEvidence, b *log.Batch) bool {
	if r := p.rangeAt(b.BaseOffset); r != nil {
		return seeds(r.producer)
	}
	return e.predatesProxy(p, b)
}

// allRecords is the time from which a log is read. Records may have the timestamp -1, and to Kafka, -2 means the log start.
var allRecords = time.UnixMilli(-2)

// read counts the records of a partition that read_committed consumers get, and reports whether it has seen all of them.
func (c *sentCheck) read(e *evidence, p *partitionEvidence) (whole bool) {
	from := c.start.end(p.id).offset
	if p.deleted {
		return p.end <= from
	}
	stable, _ := e.stable(p)
	e.scanSince(c.start, p, func(b *log.Batch, records []log.Record) {
		// The acknowledged ranges have only the transactions that their producers have committed.
		if b.Transactional() && b.BaseOffset >= stable && p.rangeAt(b.BaseOffset) == nil {
			return
		}
		seeded := e.isSeeded(p, b)
		c.Count(p.id, knownEpoch(b.LeaderEpoch, e.outside), records, seeded)
		if !seeded {
			c.clientsWrite = true
			c.keys.see(e.seed, p.id, records)
		}
	})
	return p.readFrom <= from
}

// scanSince calls fn for the batches that a log has got since a start.
func (e *evidence) scanSince(start expectationStart, p *partitionEvidence, fn func(*log.Batch, []log.Record)) {
	e.scan(p, allRecords, func(b *log.Batch) error {
		if !start.precedes(p.id, position{b.LeaderEpoch, b.BaseOffset}) {
			return nil
		}
		records, err := log.Records(*b, maxDecodedBytes)
		fn(b, records)
		return err
	})
}

// eachStored calls fn for the committed records that a partition has stored since the start, as far as the journal has
// them. It reports whether it could decode all of them.
func (c *sentCheck) eachStored(e *evidence, p *partitionEvidence, fn func(occurrence, []sent.Number)) (complete bool) {
	complete = true
	for _, a := range p.storedAttempts() {
		if (a.uncommitted && !a.maybeCommitted) || a.unstable || !c.start.precedes(p.id, position{a.epoch, a.first}) {
			continue
		}
		a.decode(e.seed)
		if !a.hasBatch() || a.undecodable {
			complete = false
			continue
		}
		records := a.records()
		for o := range a.occurrences {
			fn(o, c.Find(&records[o.index]))
		}
	}
	return complete
}

// recall finds out from the attempts which ids a partition has stored, if its log does not show that. A test may end while
// the broker is still down that its producer has given up on.
func (c *sentCheck) recall(e *evidence, p *partitionEvidence) {
	remembersAll := c.unread != nil && !p.shared && p.forgotAt.IsZero()
	if !remembersAll || !c.eachStored(e, p, c.noteUnread) {
		c.unread = nil
	}
}

// noteUnread counts a stored record, unless the log has shown it.
func (c *sentCheck) noteUnread(o occurrence, ids []sent.Number) {
	p := o.partition
	if (!p.deleted && o.first >= p.readFrom) || c.HasCounted(p.id, o.offset()) {
		return
	}
	if len(ids) == 0 {
		c.Strangers++
	}
	for _, number := range ids {
		count := c.unread[number]
		if seeds(o.producer) {
			count.seeded++
		} else {
			count.ofClients++
			c.IDs[number].FromClient = true
		}
		if p.deleted && !seeds(o.producer) {
			c.Recall(p.id, sent.Position{Epoch: knownEpoch(o.epoch, c.topics[0].outside), Offset: o.offset()}, number)
		}
		c.unread[number] = count
		c.Visible = true
	}
}

// stored returns how many copies of an id are known to have arrived, with those that were deleted on purpose.
func (c *sentCheck) stored(number sent.Number) int32 {
	id := &c.IDs[number]
	if id.FromClient {
		return id.Copies + c.unread[number].ofClients
	}
	return id.Copies + c.unread[number].seeded
}

// isAbsent reports whether a send has succeeded, and no record can have its id.
func (c *sentCheck) isAbsent(number sent.Number) bool {
	return c.IDs[number].Successes > 0 && c.unread != nil && c.stored(number) == 0
}

// producerAt returns the producer of a record in the log, or nil if it is not known.
func (c *sentCheck) producerAt(partition int32, offset int64) *audit.Producer {
	for _, e := range c.topics {
		if p := e.partitions[partition]; p != nil && !p.deleted {
			if r := p.rangeAt(offset); r != nil && !r.producer.Inherited() {
				return r.sender()
			}
		}
	}
	return nil
}
