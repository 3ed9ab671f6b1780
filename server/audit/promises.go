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

// This file finds what Kafka never does, whatever fails: bugs of the cluster.

func (p *account) broken(first, last int64, cause string) Finding {
	return Finding{
		Kind: BrokenPromise, Topic: p.topic, Partition: p.id.Partition, First: first, Last: last, Count: last - first + 1,
		Cause: cause, Time: time.Now(),
	}
}

// watch checks the batches that a consumer is sent of one partition.
type watch struct {
	ledger    *Ledger
	account   *account
	answer    *kmsg.FetchResponseTopicPartition
	committed bool // isolation.level=read_committed
	off       bool
	open      map[int64]int64 // first offsets of transactions, by producer id
}

func (w *watch) see(b *log.Batch) {
	if w.off || w.ledger.Outside {
		return // the high watermark of an answer may be older than its records
	}
	last := b.BaseOffset + int64(b.LastOffset)
	limit, what := w.answer.HighWatermark, "the high watermark"
	if w.committed {
		limit, what = w.answer.LastStableOffset, "the last stable offset"
	}
	if last >= limit {
		w.report(b.BaseOffset, last, "a consumer was sent records above "+what)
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
		if m, err := b.Producer(); known && err == nil && m != nil && !m.Commit && !w.aborted(b.ProducerID, first) {
			w.report(first, last, "a read_committed consumer was not told that a transaction was aborted")
		}
	case !known && b.NumRecords > 0: // the cleaner forgets an aborted transaction without records
		if w.open == nil {
			w.open = map[int64]int64{}
		}
		w.open[b.ProducerID] = b.BaseOffset
	}
}

// aborted reports whether the answer says that a producer has aborted what it wrote from an offset on.
func (w *watch) aborted(producerID, first int64) bool {
	return slices.ContainsFunc(w.answer.AbortedTransactions, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return t.ProducerID == producerID && t.FirstOffset <= first
	})
}

func (w *watch) report(first, last int64, what string) {
	w.ledger.broken = append(w.ledger.broken, w.account.broken(first, last, what))
}

// promises compares the logs, and the offsets of groups, with what was acknowledged.
func (l *Ledger) promises(logs Logs) (out []Finding) {
	l.mu.Lock()
	comparisons := l.comparisons()
	floors := map[string]map[log.PartitionID]floor{}
	for group, of := range l.floors {
		if !l.excused {
			floors[group] = maps.Clone(of)
		}
	}
	l.mu.Unlock()
	for _, c := range comparisons {
		out = append(out, c.run(l, logs)...)
	}
	for group, of := range floors {
		for at, offset := range logs.Committed(group) {
			l.mu.Lock()
			if promised := of[at].offset; offset < promised && l.floors[group][at].offset >= promised {
				f := l.partitions[at].broken(offset, promised-1, fmt.Sprintf("the committed offset has gone back from %d to %d", promised, offset))
				f.Group = group
				out = append(out, f)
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
	*account
	epoch   int32 // of the newest leader
	batches map[int64]remembered
	from    int64
	// cleaned is set if the log may be compacted. Then [table] compares its records.
	cleaned bool
	expired time.Time // markers of earlier transactions may have been removed
	// sequences are the latest ones of each producer and epoch.
	sequences map[sequence]int32
	undecided map[int64]remembered // transactions without a marker yet, by producer id
	findings  []Finding
}

type remembered struct {
	try
	ended, committed bool // its transaction
}

func (l *Ledger) remember(b *try) remembered {
	r := remembered{try: *b}
	if t := b.txn; t != nil && !t.unsure && !l.excused {
		r.ended, r.committed = t.ended, t.committed
	}
	return r
}

// comparisons returns what can be compared with the logs of the newest leaders.
func (l *Ledger) comparisons() map[log.PartitionID]*comparison {
	all := map[log.PartitionID]*comparison{}
	for _, b := range l.journal.recent {
		p := b.account
		if b.outcome != 0 || b.first < 0 || b.last() >= p.reach(b.epoch) {
			continue
		}
		c := all[p.id]
		if c == nil {
			c = &comparison{
				account: p, epoch: p.leader.Epoch, from: math.MaxInt64,
				batches: map[int64]remembered{}, sequences: map[sequence]int32{}, undecided: map[int64]remembered{},
			}
			if p.compacted {
				c.cleaned, c.expired = true, time.Now().Add(-p.deleteRetention)
			}
			all[p.id] = c
		}
		c.from = min(c.from, b.first)
		if _, known := c.batches[b.first]; !known || !b.duplicate {
			c.batches[b.first] = l.remember(b)
		}
	}
	return all
}

// run returns the findings.
func (c *comparison) run(l *Ledger, logs Logs) []Finding {
	if logs.Partitions(c.id.Topic) == 0 {
		return nil // deleted on purpose
	}
	start, end, err := logs.Scan(c.id, c.from, c.pass)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || c.leader.Epoch != c.epoch || c.compacted != c.cleaned {
		return nil // somebody has changed the log meanwhile
	}
	for first, b := range c.batches {
		if !c.cleaned && b.last() >= start && b.last() < end {
			c.findings = append(c.findings, c.broken(first, b.last(), "acknowledged records are missing in the log"))
		}
	}
	for _, b := range c.undecided {
		c.findings = append(c.findings, c.broken(b.first, b.last(), "the transaction has ended, but not in this partition"))
	}
	return c.findings
}

// pass looks at the next batch of the log.
func (c *comparison) pass(b *log.Batch) {
	if b.Control() {
		t, ended := c.undecided[b.ProducerID]
		if m, err := b.Producer(); ended && err == nil && m != nil && m.Commit != t.committed {
			c.findings = append(c.findings, c.broken(t.first, t.last(), "the transaction has not ended as its producer was told"))
		}
		delete(c.undecided, b.ProducerID)
		return
	}
	last := b.BaseOffset + int64(b.LastOffset)
	if known, ok := c.batches[b.BaseOffset]; ok {
		delete(c.batches, b.BaseOffset)
		if !c.cleaned && !known.is(b) {
			c.findings = append(c.findings, c.broken(b.BaseOffset, last, "the log has other records than those that were acknowledged"))
		}
		if known.ended && known.arrived.After(c.expired) {
			c.undecided[b.ProducerID] = known
		}
	}
	if b.ProducerID >= 0 && b.BaseSequence >= 0 && !old(b) {
		c.checkSequence(b, last)
	}
}

func (c *comparison) checkSequence(b *log.Batch, last int64) {
	producer := sequence{id: b.ProducerID, epoch: b.ProducerEpoch}
	before, known := c.sequences[producer]
	if known && b.BaseSequence <= before && before < math.MaxInt32/2 { // it continues with 0 after MaxInt32
		c.findings = append(c.findings, c.broken(b.BaseOffset, last, "an idempotent producer's records are in the log twice or in another order"))
	}
	c.sequences[producer] = b.BaseSequence
}

// old reports whether brokers may have forgotten the batch's producer since
// (producer.id.expiration.ms). Then they store a retry again.
func old(b *log.Batch) bool { return time.Since(time.UnixMilli(b.MaxTimestamp)) > time.Hour }

// is reports whether a batch of the log has the same records. The broker may have compressed them again.
func (t *try) is(stored *log.Batch) bool {
	if !stored.ValidCRC() || stored.LeaderEpoch != t.epoch {
		return false
	}
	if t.duplicate { // brokers compare the sequence numbers, and nothing else
		return stored.ProducerID == t.batch.ProducerID && stored.BaseSequence == t.batch.BaseSequence
	}
	if stored.CRC == t.batch.CRC {
		return true
	}
	sent, err := log.Records(t.batch, maxDecodedBytes)
	have, err2 := log.Records(*stored, maxDecodedBytes)
	return err != nil || err2 != nil || slices.EqualFunc(sent, have, func(x, y log.Record) bool {
		return bytes.Equal(x.Key, y.Key) && bytes.Equal(x.Value, y.Value)
	})
}
