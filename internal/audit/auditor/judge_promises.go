package auditor

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
)

// This file has rules that Kafka keeps whatever fails. judge_blame.go decides what their breaches mean.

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
		w.ledger.settled.breaches = append(w.ledger.settled.breaches, above)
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
			untold := newBreach(w.partition.topic, w.partition.id, first, last, "a read_committed consumer was not told that a transaction was aborted")
			w.ledger.settled.breaches = append(w.ledger.settled.breaches, untold)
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
