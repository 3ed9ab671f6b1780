package audit

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
)

// This file has rules that Kafka keeps whatever fails. blame.go decides what their breaches mean.

// watch checks the batches that a consumer is sent of one partition.
type watch struct {
	ledger    *Ledger
	partition *partitionLedger
	response  *kmsg.FetchResponseTopicPartition
	committed bool // isolation.level=read_committed
	off       bool
	open      map[int64]int64 // first offsets of transactions, by producer id
}

func (w *watch) see(b *log.Batch) {
	if w.off || w.ledger.Outside {
		return // the high watermark of a response may be older than its records
	}
	last := b.BaseOffset + int64(b.LastOffset)
	limit := w.response.HighWatermark
	what := "the high watermark"
	if w.committed {
		limit = w.response.LastStableOffset
		what = "the last stable offset"
	}
	if last >= limit {
		above := newBreach(w.partition.topic, w.partition.id, b.BaseOffset, last, "a consumer was sent records above "+what)
		above.inexcusable = true // The response contradicts itself.
		w.ledger.breaches = append(w.ledger.breaches, above)
	}
	if w.committed && b.Transactional() {
		w.follow(b, last)
	}
}

// follow checks that a read_committed consumer is told of a batch's transaction if that is aborted.
func (w *watch) follow(b *log.Batch, last int64) {
	first, known := w.open[b.ProducerID]
	switch {
	case b.Control():
		delete(w.open, b.ProducerID)
		marker, err := b.Producer()
		aborts := err == nil && marker != nil && !marker.Commit
		if known && aborts && !w.aborted(b.ProducerID, first) {
			w.report(first, last, "a read_committed consumer was not told that a transaction was aborted")
		}
	case !known && b.NumRecords > 0: // the cleaner forgets an aborted transaction without records
		if w.open == nil {
			w.open = map[int64]int64{}
		}
		w.open[b.ProducerID] = b.BaseOffset
	}
}

// aborted reports whether the response says that a producer has aborted what it wrote from an offset on.
func (w *watch) aborted(producerID, first int64) bool {
	return slices.ContainsFunc(w.response.AbortedTransactions, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return t.ProducerID == producerID && t.FirstOffset <= first
	})
}

func (w *watch) report(first, last int64, what string) {
	w.ledger.breaches = append(w.ledger.breaches, newBreach(w.partition.topic, w.partition.id, first, last, what))
}

// promises compares the logs, and the offsets of groups, with what was acknowledged.
func (l *Ledger) promises(logs Logs) (out []breach) {
	l.mu.Lock()
	comparisons := l.comparisons()
	floors := map[string]map[log.PartitionID]floor{}
	for group, of := range l.floors {
		floors[group] = maps.Clone(of)
	}
	l.mu.Unlock()
	for _, c := range comparisons {
		out = append(out, c.run(l, logs)...)
	}
	for group, of := range floors {
		for at, offset := range logs.Committed(group) {
			l.mu.Lock()
			// A floor of 0 may only mean that nothing is known, and a stored offset can be negative.
			promised := of[at].offset
			if promised > 0 && offset < promised && l.floors[group][at].offset >= promised {
				what := fmt.Sprintf(`the committed offset of group "%s" has gone back from %d to %d`, visible(group, 60), promised, offset)
				b := newBreach(l.partitions[at].topic, at, offset, promised-1, what)
				b.Group = group
				out = append(out, b)
			}
			l.mu.Unlock()
		}
	}
	return out
}

// floor is the lowest offset that a group can have committed in a partition.
type floor struct {
	offset  int64
	address string // of the last client that has committed
}

// promise records what a commit means for the group's floor. One that failed may still take effect, and so may one of
// another connection.
func (l *Ledger) promise(x *Exchange, group string, at log.PartitionID, offset int64, acknowledged bool) {
	floors := l.floors[group]
	if floors == nil {
		floors = map[log.PartitionID]floor{}
		l.floors[group] = floors
	}
	if old := floors[at]; !acknowledged || old.address != x.Address {
		offset = min(offset, old.offset)
	}
	floors[at] = floor{offset, x.Address}
}

// comparison compares the acknowledged batches that the ledger remembers with a partition's log.
type comparison struct {
	*partitionLedger
	epoch   int32 // of the newest leader
	batches map[int64]remembered
	from    int64
	// cleaned is set if the log may be compacted. Then [table] compares its records.
	cleaned bool
	expired time.Time // markers of earlier transactions may have been removed
	// forgotten is the latest timestamp of a batch whose producer may have expired by now (producer.id.expiration.ms).
	forgotten time.Time
	// previous are the latest batches of each producer and epoch.
	previous  map[sequence]numbered
	undecided map[int64][]remembered // batches of transactions without a marker yet, by producer id
	breaches  []breach
}

// numbered is what the rule of sequence numbers needs of a batch.
type numbered struct {
	sequence  int32
	timestamp time.Time
}

type remembered struct {
	attempt
	ended, committed bool // its transaction
	// abortedBecause is set if the coordinator has aborted its transaction without being asked.
	abortedBecause string
}

func remember(b *attempt) remembered {
	r := remembered{attempt: *b}
	if t := b.txn; t != nil && t.unambiguous() && t.encloses(b) {
		r.ended = t.ended
		r.committed = t.committed
	}
	if t := b.txn; t != nil && t.abortedAfter(b) {
		r.abortedBecause = t.abort.why
	}
	return r
}

// comparisons returns what can be compared with the logs of the newest leaders.
func (l *Ledger) comparisons() map[log.PartitionID]*comparison {
	all := map[log.PartitionID]*comparison{}
	for b := range l.journal.recent {
		p := b.partition
		// After an unclean election, the copy of a failed request can be all that is left of a committed record.
		promised := b.errorCode == 0 || (b.txn != nil && b.txn.committed)
		if !promised || b.first < 0 || b.last() >= p.epochEnd(b.epoch) {
			continue
		}
		c := all[p.id]
		if c == nil {
			c = &comparison{
				partitionLedger: p, epoch: p.leader.Epoch, from: math.MaxInt64,
				batches: map[int64]remembered{}, previous: map[sequence]numbered{}, undecided: map[int64][]remembered{},
				forgotten: time.Now().Add(-p.producerExpiration),
			}
			if p.compacted {
				c.cleaned = true
				c.expired = time.Now().Add(-p.deleteRetention)
			}
			all[p.id] = c
		}
		c.from = min(c.from, b.first)
		if _, known := c.batches[b.first]; !known || !b.duplicate {
			c.batches[b.first] = remember(b)
		}
	}
	return all
}

// run returns the breaches.
func (c *comparison) run(l *Ledger, logs Logs) []breach {
	if logs.Partitions(c.id.Topic) == 0 {
		return nil // deleted on purpose
	}
	start, end, err := logs.Scan(c.id, c.from, c.pass)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || c.leader.Epoch != c.epoch || c.compacted != c.cleaned {
		return nil // somebody has changed the log meanwhile
	}
	for _, b := range c.batches {
		if !c.cleaned && b.last() >= start && b.last() < end {
			c.breaches = append(c.breaches, b.loss("acknowledged records are missing in the log"))
		}
	}
	for _, batches := range c.undecided {
		if i := slices.IndexFunc(batches, func(b remembered) bool { return b.ended }); i >= 0 {
			c.breaches = append(c.breaches, batches[i].breach("the transaction has ended, but not in this partition"))
		}
	}
	return c.breaches
}

// pass looks at the next batch of the log.
func (c *comparison) pass(b *log.Batch) {
	if b.Control() {
		c.checkMarker(b)
		return
	}
	if known, ok := c.batches[b.BaseOffset]; ok {
		delete(c.batches, b.BaseOffset)
		if !c.cleaned && !known.is(b) {
			c.breaches = append(c.breaches, known.loss("the log has other records than those that were acknowledged"))
		}
		decided := known.ended || known.abortedBecause != ""
		if decided && known.arrivedAt.After(c.expired) {
			c.undecided[b.ProducerID] = append(c.undecided[b.ProducerID], known)
		}
	}
	if b.ProducerID >= 0 && b.BaseSequence >= 0 {
		c.checkSequence(b)
	}
}

// checkMarker checks that a transaction ends as its producer was told.
func (c *comparison) checkMarker(b *log.Batch) {
	batches := c.undecided[b.ProducerID]
	delete(c.undecided, b.ProducerID)
	marker, err := b.Producer()
	if err != nil || marker == nil {
		return // The cleaner has emptied it.
	}
	for _, known := range batches {
		switch {
		case known.committed && !marker.Commit:
			c.breaches = append(c.breaches, known.loss("the transaction was aborted though its producer was told that it is committed"))
		case known.committed || !marker.Commit:
		case known.ended:
			c.breaches = append(c.breaches, known.finding(AbortedRead, "the transaction was committed though its producer was told that it is aborted"))
		default:
			read := known.finding(AbortedRead, "the transaction was committed though it had been aborted because "+known.abortedBecause)
			read.inferred = true
			c.breaches = append(c.breaches, read)
		}
	}
}

// checkSequence checks that sequence numbers rise. A broker that has forgotten a producer accepts any number.
func (c *comparison) checkSequence(b *log.Batch) {
	producer := sequence{id: b.ProducerID, epoch: b.ProducerEpoch}
	before, known := c.previous[producer]
	c.previous[producer] = numbered{b.BaseSequence, time.UnixMilli(b.MaxTimestamp)}
	mayWrap := before.sequence >= math.MaxInt32/2 // it continues with 0 after MaxInt32
	remembered := known && before.timestamp.After(c.forgotten)
	if remembered && b.BaseSequence <= before.sequence && !mayWrap {
		const what = "an idempotent producer's records are in the log twice or in another order"
		c.breaches = append(c.breaches, newBreach(c.topic, c.id, b.BaseOffset, b.BaseOffset+int64(b.LastOffset), what))
	}
}

// is reports whether a batch of the log has the same records. The broker may have compressed them again.
func (a *attempt) is(stored *log.Batch) bool {
	if !stored.ValidCRC() || stored.LeaderEpoch != a.epoch {
		return false
	}
	if a.duplicate { // brokers compare the sequence numbers, and nothing else
		return stored.ProducerID == a.batch.ProducerID && stored.BaseSequence == a.batch.BaseSequence
	}
	if stored.CRC == a.batch.CRC {
		return true
	}
	sent, err := log.Records(a.batch, maxDecodedBytes)
	have, err2 := log.Records(*stored, maxDecodedBytes)
	return err != nil || err2 != nil || slices.EqualFunc(sent, have, func(x, y log.Record) bool {
		return bytes.Equal(x.Key, y.Key) && bytes.Equal(x.Value, y.Value)
	})
}
