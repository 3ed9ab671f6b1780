package fetched

import (
	"sort"

	"github.com/minikafka/minikafka/log"
)

// Aborted has the aborted transactions of each producer id, in the order of their offsets. The zero value has none.
type Aborted map[int64][]log.AbortedTxn

// IndexAborted indexes the result of [log.Partition.AbortedTxns].
func IndexAborted(txns []log.AbortedTxn) Aborted {
	a := Aborted{}
	for _, t := range txns {
		a[t.ProducerID] = append(a[t.ProducerID], t)
	}
	return a
}

// Has reports whether the batch has records of an aborted transaction. Unlike [log.Aborted], it does not look at each transaction.
func (a Aborted) Has(b *log.Batch) bool {
	txns := a[b.ProducerID]
	i := sort.Search(len(txns), func(i int) bool { return txns[i].LastOffset > b.BaseOffset })
	return i < len(txns) && txns[i].FirstOffset <= b.BaseOffset
}

// lookAhead is for how many offsets a filter of [AbortedIn] lists the transactions at a time.
const lookAhead = 1024

// Log is the part of a [log.Partition] that knows its aborted transactions.
type Log interface {
	AbortedTxns(from, to int64) []log.AbortedTxn
	LogStartOffset() int64
}

// AbortedIn returns a filter for a reader that may stop long before the log's end. The filter takes batches below the last
// stable offset, in their order, and reports whether a batch is aborted. It may also report true for a transactional
// batch that has been deleted since it was read, because the log no longer knows the outcome.
func AbortedIn(l Log) func(*log.Batch) bool {
	var aborted Aborted
	var knownFrom, knownTo int64
	return func(b *log.Batch) bool {
		if !b.Transactional() {
			return false
		}
		if b.BaseOffset >= knownTo {
			knownTo = b.BaseOffset + lookAhead
			aborted = IndexAborted(l.AbortedTxns(b.BaseOffset, knownTo))
			knownFrom = l.LogStartOffset()
		}
		return NextOffset(b) <= knownFrom || aborted.Has(b)
	}
}
