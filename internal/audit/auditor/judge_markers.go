package auditor

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file checks that each transaction ends in the log as its producer was told. It needs no attempts: the ledger notes
// where the batches of transactions were stored, and the log has their records.

// transactionalBatch is a batch that was stored in a transaction.
type transactionalBatch struct {
	position
	txn                    *transaction
	producer               *audit.Producer
	arrivedAt, respondedAt time.Time
	duplicate              bool
}

// noteTransactional notes where a batch of a transaction was stored. If there is no room, it forgets the older half.
func (l *Ledger) noteTransactional(a *attempt) {
	if a.txn == nil || a.first < 0 {
		return
	}
	if l.transactionalBatches >= l.bounds.transactional {
		l.transactionalBatches = 0
		for _, p := range l.partitions {
			older := len(p.transactional) / 2
			p.forgotTransactions = p.forgotTransactions || older > 0
			p.transactional = slices.Clone(p.transactional[older:])
			l.transactionalBatches += len(p.transactional)
		}
	}
	p := a.partition
	p.transactional = append(p.transactional, transactionalBatch{position{a.epoch, a.first}, a.txn, a.producer, a.arrivedAt, a.respondedAt, a.duplicate})
	l.transactionalBatches++
}

// decidedBatch is a batch of a transaction at the time of a report.
type decidedBatch struct {
	*transactionalBatch
	outcome
}

// decided returns the batches that the log should have, and whose transactions are known to be over. The caller holds the
// ledger's lock.
func (p *partitionLedger) decided() map[int64]decidedBatch {
	all := map[int64]decidedBatch{}
	for i := range p.transactional {
		b := &p.transactional[i]
		earlier, known := all[b.offset]
		isRetry := known && b.duplicate && b.txn == earlier.txn
		hasNoEffect := b.duplicate && b.txn.uncommitted() // It has stored nothing, and nobody counts on its records.
		if b.offset < p.epochEnd(b.epoch) && !isRetry && !hasNoEffect {
			all[b.offset] = decidedBatch{b, b.txn.outcomeFor(b.arrivedAt, b.respondedAt)}
		}
	}
	maps.DeleteFunc(all, func(_ int64, b decidedBatch) bool { return b.outcome == outcome{} })
	return all
}

// markerRule follows the transactions of a partition through a [scan].
type markerRule struct {
	*scan
	// atRisk is set if something has interfered with the partition or with its transactions.
	atRisk bool
	// from is the offset of the first batch that is decided, and committedFrom that of the first committed one.
	from, committedFrom int64
	// expired is the latest time of arrival for which the cleaner may have removed the marker.
	expired time.Time
	// unmarked has the batches whose marker has yet to come, by producer id.
	unmarked map[int64][]unmarkedBatch
}

// unmarkedBatch is a batch of the log that waits for its marker.
type unmarkedBatch struct {
	decidedBatch
	last, count int64
}

func newMarkerRule(s *scan) *markerRule {
	p := s.partition
	m := &markerRule{scan: s, from: math.MaxInt64, committedFrom: math.MaxInt64, unmarked: map[int64][]unmarkedBatch{}}
	if p.compacted {
		m.expired = time.Now().Add(-p.deleteRetention)
	}
	owners := map[string]bool{}
	for offset, b := range p.decided {
		m.from = min(m.from, offset)
		if b.committed && !b.duplicate {
			m.committedFrom = min(m.committedFrom, offset)
		}
		owners[b.txn.owner.name] = true
	}
	m.atRisk = p.forgotTransactions && s.interfered()
	for name := range owners {
		own, coordinator := (&breach{id: p.id, transactionalID: name}).subjects(s.logs)
		m.atRisk = m.atRisk || len(s.ledger.interference.Kinds(time.Time{}, slices.Concat(own, coordinator)...)) > 0
	}
	if m.atRisk && p.forgotTransactions {
		s.omitOlder()
	}
	return m
}

// pass looks at the next batch of the log.
func (m *markerRule) pass(b *log.Batch) {
	if b.Control() {
		m.checkMarker(b)
		return
	}
	known, ok := m.partition.decided[b.BaseOffset]
	if ok && known.txn.producer.id == b.ProducerID && known.arrivedAt.After(m.expired) {
		unmarked := unmarkedBatch{known, b.BaseOffset + int64(b.LastOffset), int64(b.NumRecords)}
		m.unmarked[b.ProducerID] = append(m.unmarked[b.ProducerID], unmarked)
	}
}

// checkMarker checks that a transaction ends as its producer was told.
func (m *markerRule) checkMarker(b *log.Batch) {
	batches := m.unmarked[b.ProducerID]
	delete(m.unmarked, b.ProducerID)
	marker, err := b.Producer()
	if err != nil || marker == nil {
		return // The cleaner has emptied it.
	}
	for _, known := range batches {
		if known.count == 0 {
			continue // The cleaner has emptied it.
		}
		m.judged = append(m.judged, check{sameOutcome, known.position})
		var wrong breach
		switch {
		case known.committed == marker.Commit:
			continue
		case known.committed:
			wrong = known.breach(m.partition, audit.Lost, "the transaction was aborted though its producer was told that it is committed")
		case known.ended:
			wrong = known.breach(m.partition, audit.AbortedRead, "the transaction was committed though its producer was told that it is aborted")
		default:
			wrong = known.breach(m.partition, audit.AbortedRead, "the transaction was committed though it had been aborted because "+known.abortedBecause)
			wrong.inferred = true
		}
		m.found = append(m.found, wrong)
	}
}

// end reports the transactions without a marker. The log begins at start.
func (m *markerRule) end(start int64) {
	if m.atRisk && m.committedFrom < start {
		m.omitOlder()
	}
	for _, batches := range m.unmarked {
		if i := slices.IndexFunc(batches, func(b unmarkedBatch) bool { return b.ended }); i >= 0 {
			m.found = append(m.found, batches[i].breach(m.partition, "", "the transaction has ended, but not in this partition"))
		}
	}
	m.nameRecords()
}

// nameRecords reads the log again for the records of the wrong outcomes. So a scan holds on to no batches.
func (m *markerRule) nameRecords() {
	wrong := map[int64]*breach{}
	from := int64(math.MaxInt64)
	for i, b := range m.found {
		if b.check.rule == sameOutcome && b.Kind != "" {
			wrong[b.First] = &m.found[i]
			from = min(from, b.First)
		}
	}
	if len(wrong) == 0 {
		return
	}
	_, _, _ = m.logs.Scan(m.partition.id, from, func(b *log.Batch) { // If it fails, the records are only counted.
		if named := wrong[b.BaseOffset]; named != nil {
			named.All = m.report.namedBatch(*b, b.BaseOffset)
		}
	})
	// A broker may have taken a batch for the resend of one with other records.
	for _, a := range m.batches(m.partition, false) {
		if named := wrong[a.first]; named != nil && a.duplicate && !a.uncommitted && a.epoch == named.check.epoch {
			named.All = m.report.namedBatch(a.batch, a.first)
		}
	}
}

func (b *unmarkedBatch) breach(p *partitionEvidence, kind audit.Kind, what string) breach {
	out := newBreach(p.topic, p.id, b.offset, b.last, what)
	out.Kind = kind
	out.Count = b.count
	out.Producer = b.producer
	out.transactionalID = b.txn.owner.name
	out.check = check{sameOutcome, b.position}
	return out
}

// noteInterference records what may put a stored batch into another transaction than its producer thinks.
func (l *Ledger) noteInterference(a *attempt) {
	t := a.txn
	if t == nil || a.first < 0 {
		return
	}
	if a.partition.settings.Unverified {
		l.interference.Add(interference.Unverified, interference.Partition(a.partition.id))
	}
	if !a.duplicate || t.after.IsZero() {
		return
	}
	mayBeForgotten := a.partition.forgotTransactions
	for _, earlier := range slices.Backward(a.partition.transactional) {
		if earlier.respondedAt.Before(t.began) {
			mayBeForgotten = false
			break
		}
		if earlier.offset == a.first && earlier.txn == t && !earlier.arrivedAt.Before(t.after) {
			return // It is an ordinary retry.
		}
	}
	if !a.partition.forgotAt.IsZero() {
		l.settled.omitRetries(a.partition.topic) // The earlier batch may have had other records.
	}
	if !mayBeForgotten {
		l.interference.Add(interference.ReusedSequence, interference.TransactionalID(t.owner.name))
	}
}
