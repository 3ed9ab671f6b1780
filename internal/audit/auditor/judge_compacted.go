package auditor

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file compares compacted logs with what was acknowledged, by the last value of each key.

// table is what the ledger remembers of a compacted partition.
type table struct {
	// batches are those that were stored, acknowledged or not, in the order of their offsets.
	batches []*resolvedAttempt
	// expired is the latest time of arrival at which a tombstone or a marker may have been removed by now.
	expired time.Time
}

// compareTable compares the replicas of a compacted partition with the recent batches.
func (c *comparison) compareTable() {
	p := c.partition
	if !p.compacted {
		return
	}
	t := table{expired: time.Now().Add(-p.deleteRetention)}
	mayHaveMissedTombstones := p.hasISRChanged && c.ledger.from.Before(t.expired)
	t.batches = p.storedBatches(c.batches(p, c.interfered() || mayHaveMissedTombstones))
	all, ok := c.logs.(replicated)
	if !ok || len(t.batches) == 0 {
		return
	}
	var set replicaSet
	v := confirmed(func() verdict {
		set = newReplicaSet(all, p.topic, p.id)
		return t.compare(set)
	})
	if set.logs[set.leader] == nil || !c.unchanged() {
		return
	}
	start := set.logs[set.leader].LogStartOffset()
	for _, a := range t.batches {
		if a.last() >= start {
			delete(c.standing, a.check(lastValues))
		}
	}
	c.breaches = append(c.breaches, v.breaches...)
	c.notes = append(c.notes, v.notes...)
}

// batchName is what the retries of an idempotent producer have in common.
type batchName struct {
	partition  *partitionLedger
	producerID int64
	epoch      int16
	sequence   int32
}

func (a *attempt) batchName() batchName {
	return batchName{a.partition, a.batch.ProducerID, a.batch.ProducerEpoch, a.batch.BaseSequence}
}

// storedBatches returns those attempts that have stored a batch which is not lost, in the order of their offsets. If a
// request failed, the response to its retry can have the acknowledgement, and also the offsets.
func (p *partitionEvidence) storedBatches(attempts []*resolvedAttempt) []*resolvedAttempt {
	stored := map[position]*resolvedAttempt{}
	unplaced := map[batchName]*resolvedAttempt{} // the first attempts whose offsets are unknown
	var retries []*resolvedAttempt
	for _, a := range attempts {
		switch {
		case a.offsetUnknown:
			unplaced[a.batchName()] = cmp.Or(unplaced[a.batchName()], a)
		case a.first < 0:
		case !a.duplicate:
			stored[position{a.epoch, a.first}] = a
		case a.errorCode == 0:
			retries = append(retries, a)
		}
	}
	for _, retry := range retries {
		at := position{retry.epoch, retry.first}
		original := cmp.Or(stored[at], unplaced[retry.batchName()])
		// Brokers compare only sequence numbers, so a duplicate may have other records.
		if original != nil && original.batch.CRC == retry.batch.CRC {
			acknowledged := *original
			acknowledged.attempt = new(*original.attempt)
			acknowledged.epoch = retry.epoch
			acknowledged.first = retry.first
			acknowledged.errorCode = 0
			stored[at] = &acknowledged
		}
	}
	maps.DeleteFunc(stored, func(_ position, a *resolvedAttempt) bool { return a.last() >= p.epochEnd(a.epoch) })
	return slices.SortedFunc(maps.Values(stored), func(a, b *resolvedAttempt) int { return cmp.Compare(a.first, b.first) })
}

// compare looks at each replica that has all records.
func (t *table) compare(s replicaSet) (v verdict) {
	for _, broker := range slices.Sorted(maps.Keys(s.logs)) {
		c := cleaned{table: t, set: s, broker: broker, log: s.logs[broker], unknown: -1}
		if c.findGone() == nil && c.judgeGone() == nil { // or the log has changed meanwhile
			v.breaches = append(v.breaches, c.breaches...)
			v.notes = append(v.notes, c.notes...)
		}
	}
	return v
}

// cleaned is a look at one replica of a compacted partition.
type cleaned struct {
	*table
	verdict
	set    replicaSet
	broker int32
	log    *log.Partition

	gone []goneRecord // in the order of their offsets
	// unknown is the last offset that is gone, and that the ledger does not know. It may have been any tombstone.
	unknown int64
}

// goneRecord is a record that was stored, and is not in the log.
type goneRecord struct {
	log.Record
	of *resolvedAttempt
}

// promised reports whether the record was acknowledged without a transaction, or its transaction was committed.
// After an unclean election, the copy of a failed request can be all that is left of a committed record.
func (r *goneRecord) promised() bool {
	return (r.of.errorCode == 0 && r.of.txn == nil) || r.of.outcome.committed
}

// findGone walks along the remembered batches and the log.
func (c *cleaned) findGone() error {
	next := max(c.batches[0].first, c.log.LogStartOffset())
	aborted, open := fetched.IndexAborted(c.log.AbortedTxns(0, c.set.end)), openTransactions(c.log)
	rest := c.batches
	// skipTo notes that the log has nothing from next up to an offset.
	skipTo := func(offset int64) {
		for ; len(rest) > 0 && rest[0].first < offset; rest = rest[1:] {
			if rest[0].first > next {
				c.unknown = rest[0].first - 1
			}
			c.compareRecords(rest[0], nil)
			next = max(next, rest[0].last()+1)
		}
		if next < offset {
			c.unknown = offset - 1
		}
	}
	for b, err := range c.log.Batches(next, c.set.end) {
		if err != nil {
			return err
		}
		skipTo(b.BaseOffset)
		next = b.BaseOffset + int64(b.LastOffset) + 1
		if len(rest) > 0 && rest[0].first == b.BaseOffset {
			c.compareRecords(rest[0], b)
			c.compareOutcome(rest[0], b, aborted, open)
			rest = rest[1:]
		} else if b.NumRecords <= b.LastOffset && !b.Control() {
			c.unknown = next - 1
		}
	}
	skipTo(c.set.end)
	return nil
}

// compareRecords notes the records that the cleaner has removed from a batch. stored is nil if nothing is left.
func (c *cleaned) compareRecords(known *resolvedAttempt, stored *log.Batch) {
	if stored != nil && stored.CRC == known.batch.CRC {
		return
	}
	sent, err := log.Records(known.batch, maxDecodedBytes)
	var have []log.Record
	if err == nil && stored != nil {
		have, err = log.Records(*stored, maxDecodedBytes)
	}
	if err != nil { // it is too large
		c.unknown = known.last()
		return
	}
	for i, r := range sent {
		r.Offset = known.first + int64(i)
		if len(have) == 0 || have[0].Offset != r.Offset {
			// The copy lets the decompressed batch go.
			short := log.Record{Offset: r.Offset, Timestamp: r.Timestamp, Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value[:min(len(r.Value), shownBytes+1)])}
			c.gone = append(c.gone, goneRecord{short, known})
			continue
		}
		if known.errorCode == 0 && (!bytes.Equal(have[0].Key, r.Key) || !bytes.Equal(have[0].Value, r.Value)) {
			c.lacks(&goneRecord{r, known}, "has other records than those that were acknowledged")
		}
		have = have[1:]
	}
}

// compareOutcome finds records of an aborted transaction that consumers would get.
func (c *cleaned) compareOutcome(known *resolvedAttempt, b *log.Batch, aborted fetched.Aborted, open map[int64]int64) {
	first, isOpen := open[b.ProducerID]
	unstable := isOpen && first <= b.BaseOffset
	hidden := b.NumRecords == 0 || unstable || aborted.Has(b)
	switch {
	case hidden || !known.outcome.ended || known.outcome.committed:
	case known.arrivedAt.After(c.expired):
		c.breaches = append(c.breaches, known.breach(lastValues, fmt.Sprintf("broker %d serves records of an aborted transaction", c.broker)))
	default:
		c.away(c.set, c.broker, "aborted records that count as committed")
	}
}

// judgeGone checks that a later record has replaced each one that is gone, and that deleted keys stay deleted.
func (c *cleaned) judgeGone() error {
	if len(c.gone) == 0 {
		return nil
	}
	latest, err := c.latest()
	if err != nil {
		return err
	}
	// superseded are the keys with a later tombstone or promised value, though that is gone too.
	superseded := map[string]bool{}
	for _, r := range slices.Backward(c.gone) {
		key := string(r.Key)
		kept, isKept := latest[key]
		replaced := r.Key == nil || superseded[key] || kept.offset > r.Offset
		if !replaced && r.promised() {
			c.judgeLast(&r, isKept && !kept.tombstone)
		}
		if r.Value == nil || r.promised() {
			superseded[key] = true
		}
	}
	return nil
}

// judgeLast judges the last record of a key, which is gone. hasOlder is set if the log has an older value.
func (c *cleaned) judgeLast(r *goneRecord, hasOlder bool) {
	old := !r.of.arrivedAt.After(c.expired)
	expired := old && r.Value == nil
	mayBeDeleted := old && r.Offset <= c.unknown // by an unknown tombstone, which has expired too
	switch {
	case r.Offset < c.log.LogStartOffset():
	case expired && hasOlder:
		c.away(c.set, c.broker, "keys that were deleted")
	case !expired && !mayBeDeleted:
		c.lacks(r, "lacks the last value of a key, which was acknowledged")
	}
}

// lacks reports a record that the replica should have. Consumers have lost it if the replica is the leader.
func (c *cleaned) lacks(r *goneRecord, what string) {
	b := r.of.breach(lastValues, fmt.Sprintf("broker %d %s", c.broker, what))
	b.First, b.Last = r.Offset, r.Offset
	b.Count = 1
	if c.broker == c.set.leader {
		b.Kind = audit.Lost
		b.All = []audit.Record{reportRecord(&r.Record, r.Offset)}
	}
	c.breaches = append(c.breaches, b)
}

// keptRecord is a record that is in the log.
type keptRecord struct {
	offset    int64
	tombstone bool
}

// latest returns the last records of the keys that have lost one, without aborted records.
func (c *cleaned) latest() (map[string]keptRecord, error) {
	wanted, from := map[string]bool{}, c.gone[0].Offset
	for _, r := range c.gone {
		wanted[string(r.Key)] = true
		if r.Value == nil { // an older value may be anywhere
			from = c.log.LogStartOffset()
		}
	}
	end := c.log.LogEndOffset()
	latest, aborted := map[string]keptRecord{}, fetched.IndexAborted(c.log.AbortedTxns(0, end))
	for b, err := range c.log.Batches(from, end) {
		if err != nil {
			return nil, err
		}
		if b.Control() || b.NumRecords == 0 || aborted.Has(b) {
			continue
		}
		records, err := log.Records(*b, maxDecodedBytes)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			if wanted[string(r.Key)] {
				latest[string(r.Key)] = keptRecord{r.Offset, r.Value == nil}
			}
		}
	}
	return latest, nil
}
