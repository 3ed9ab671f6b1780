package auditor

import (
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file compares a partition's log with the batches that were acknowledged. The rules in judge_markers.go and judge_compacted.go
// are parts of the same comparison.

// comparison is one look at the log of a partition.
type comparison struct {
	*evidence
	partition *partitionEvidence
	// standing has the breaches of earlier reports. A rule removes those that it can judge again, and the others stay.
	standing map[check][]breach
	verdict
}

// check is a rule for the batch at a position.
type check struct {
	rule rule
	position
}

type rule int

const (
	sameRecords rule = iota + 1
	sameOutcome
	lastValues
)

// compareLog finds the breaches that only the log of a partition shows.
func (e *evidence) compareLog(p *partitionEvidence) {
	if e.outside {
		return // Other clients may bypass the proxy.
	}
	c := &comparison{evidence: e, partition: p, standing: map[check][]breach{}}
	for _, b := range p.breaches {
		if b.First < p.epochEnd(b.check.epoch) { // Otherwise its offsets are lost, which counts anyway.
			c.standing[b.check] = append(c.standing[b.check], b)
		}
	}
	c.scanLeader()
	c.compareTable()
	for _, earlier := range c.standing {
		c.breaches = append(c.breaches, earlier...)
	}
	e.report.addVerdict(c.verdict)
	p.lostInLog = lostOffsets(c.breaches)
	if e.exists(p) {
		e.ledger.keepBreaches(p.id, c.breaches)
	}
}

func lostOffsets(all []breach) map[int64]bool {
	lost := map[int64]bool{}
	for _, b := range all {
		if b.Kind == audit.Lost {
			for offset := b.First; offset <= b.Last; offset++ {
				lost[offset] = true
			}
		}
	}
	return lost
}

// keepBreaches lets the findings of a comparison outlast the batches, the records and the topic that have shown them.
func (l *Ledger) keepBreaches(id log.PartitionID, all []breach) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.partitions[id]; p != nil {
		p.breaches = slices.DeleteFunc(slices.Clone(all), func(b breach) bool { return b.Kind == "" })
	}
}

// unchanged reports whether the partition still has the leader and the cleanup.policy of the evidence.
func (c *comparison) unchanged() bool {
	c.ledger.mu.Lock()
	defer c.ledger.mu.Unlock()
	now := c.ledger.partitions[c.partition.id]
	return now != nil && now.leader.Epoch == c.partition.leader.Epoch && now.compacted == c.partition.compacted
}

// interfered reports whether any of some kinds of interference has affected the partition. No kinds mean all kinds.
func (c *comparison) interfered(kinds ...interference.Kind) bool {
	found := c.ledger.interference.Kinds(time.Time{}, interference.Partition(c.partition.id))
	return slices.ContainsFunc(found, func(k interference.Kind) bool { return len(kinds) == 0 || slices.Contains(kinds, k) })
}

// scan is a pass through the leader's log.
type scan struct {
	*comparison
	// awaited are the acknowledged batches that have yet to come, by their offsets.
	awaited map[int64]*resolvedAttempt
	markers *markerRule
	// previous are the latest batches of each producer and epoch.
	previous map[producerEpoch]numbered
	judged   []check
	found    []breach
}

// numbered is what the rule of sequence numbers needs of a batch.
type numbered struct {
	sequence  int32
	timestamp time.Time
}

// newScan returns a scan that has yet to see the acknowledged batches, and the offset at which it begins. Without
// interference it can only find bugs of the cluster, so that is the offset of the oldest recent batch.
func (c *comparison) newScan() (s *scan, from int64) {
	p := c.partition
	s = &scan{comparison: c, awaited: map[int64]*resolvedAttempt{}, previous: map[producerEpoch]numbered{}}
	s.markers = newMarkerRule(s)
	from = math.MaxInt64
	// What elections and power cuts remove is known from the offsets alone.
	mayBeRewritten := c.interfered(interference.ReplacedFile, interference.Handle, interference.Bypass)
	for _, a := range c.batches(p, mayBeRewritten) {
		if !a.promised() {
			continue
		}
		from = min(from, a.first)
		if s.awaited[a.first] == nil || !a.duplicate {
			s.awaited[a.first] = a
		}
	}
	if c.interfered() && !p.forgotAt.IsZero() {
		from = min(from, p.inherited)
	}
	if s.markers.atRisk {
		from = min(from, s.markers.from)
	}
	return s, from
}

// promised reports whether the newest leader must have the batch.
func (a *resolvedAttempt) promised() bool {
	// After an unclean election, the copy of a failed request can be all that is left of a committed record.
	delivered := a.errorCode == 0 || (a.txn != nil && !a.uncommitted)
	return delivered && a.first >= 0 && a.last() < a.partition.epochEnd(a.epoch)
}

// scanLeader checks records, sequence numbers and markers.
func (c *comparison) scanLeader() {
	p := c.partition
	s, from := c.newScan()
	if from == math.MaxInt64 {
		return
	}
	if !c.exists(p) || p.copies != nil { // It is deleted, or has no leader.
		s.markers.end(math.MaxInt64)
		return
	}
	start, end, err := c.logs.Scan(p.id, from, s.pass)
	if err != nil || !c.unchanged() {
		p.provisional = true
		return // Somebody has changed the log meanwhile.
	}
	for _, a := range s.awaited {
		p.provisional = p.provisional || a.last() >= end // It is not committed yet.
		if !p.compacted && a.last() >= start && a.last() < end {
			s.judged = append(s.judged, a.check(sameRecords))
			s.found = append(s.found, c.loss(a, "acknowledged records are missing in the log"))
		}
	}
	s.markers.end(start)
	for _, k := range s.judged {
		delete(c.standing, k)
	}
	c.breaches = append(c.breaches, s.found...)
}

// pass looks at the next batch of the log.
func (s *scan) pass(b *log.Batch) {
	s.markers.pass(b)
	if b.Control() {
		return
	}
	if a := s.awaited[b.BaseOffset]; a != nil && !s.partition.compacted {
		delete(s.awaited, b.BaseOffset)
		s.judged = append(s.judged, a.check(sameRecords))
		if !s.hasSameRecords(a, b) {
			s.found = append(s.found, s.loss(a, "the log has other records than those that were acknowledged"))
		}
	}
	if b.ProducerID >= 0 {
		s.checkSequence(b)
	}
}

// loss returns a breach in which consumers do not get the records of a recent attempt.
func (c *comparison) loss(a *resolvedAttempt, what string) breach {
	b := a.breach(sameRecords, what)
	b.Kind = audit.Lost
	b.All = c.report.namedBatch(a.batch, a.first)
	return b
}

// checkSequence checks that sequence numbers rise. A broker that has forgotten a producer accepts any number.
func (s *scan) checkSequence(b *log.Batch) {
	p := s.partition
	producer := producerEpoch{b.ProducerID, b.ProducerEpoch}
	before := s.previous[producer]
	s.previous[producer] = numbered{b.BaseSequence, time.UnixMilli(b.MaxTimestamp)}
	mayWrap := before.sequence >= math.MaxInt32/2 // it continues with 0 after MaxInt32
	remembered := time.Since(before.timestamp) < p.producerExpiration
	if remembered && b.BaseSequence <= before.sequence && !mayWrap {
		const what = "an idempotent producer's records are in the log twice or in another order"
		s.found = append(s.found, newBreach(p.topic, p.id, b.BaseOffset, b.BaseOffset+int64(b.LastOffset), what))
	}
}

// hasSameRecords reports whether a batch of the log has those of an attempt. The broker may have compressed them again.
func (s *scan) hasSameRecords(a *resolvedAttempt, stored *log.Batch) bool {
	if !stored.ValidCRC() || stored.LeaderEpoch != a.epoch {
		return false
	}
	if a.duplicate { // brokers compare the sequence numbers, and nothing else
		return stored.ProducerID == a.batch.ProducerID && stored.BaseSequence == a.batch.BaseSequence
	}
	return stored.CRC == a.batch.CRC || s.digestOf(a) == s.digest(stored)
}
