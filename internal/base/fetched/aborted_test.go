package fetched_test

import (
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
)

// abortingLog counts the transactions that it has listed.
type abortingLog struct {
	txns   []log.AbortedTxn
	start  int64
	listed int
}

func (l *abortingLog) LogStartOffset() int64 { return l.start }

func (l *abortingLog) AbortedTxns(from, to int64) (txns []log.AbortedTxn) {
	for _, t := range l.txns {
		if t.LastOffset >= from && t.FirstOffset < to {
			txns = append(txns, t)
		}
	}
	l.listed += len(txns)
	return txns
}

func transactional(producerID, offset int64) *log.Batch {
	const inTransaction = 0x10
	return &log.Batch{Attributes: inTransaction, ProducerID: producerID, BaseOffset: offset}
}

func TestAbortedInListsOnlyNearbyTransactions(t *testing.T) {
	t.Parallel()
	var l abortingLog
	for i := range int64(2000) { // Those of different producers overlap.
		l.txns = append(l.txns, log.AbortedTxn{ProducerID: i % 3, FirstOffset: 10 * i, LastOffset: 10*i + 15})
	}
	isAborted := fetched.AbortedIn(&l)
	for offset := int64(5000); offset < 8000; offset++ {
		for id := range int64(4) {
			want := slices.ContainsFunc(l.txns, func(txn log.AbortedTxn) bool {
				return txn.ProducerID == id && txn.FirstOffset <= offset && offset < txn.LastOffset
			})
			if got := isAborted(transactional(id, offset)); got != want {
				t.Fatalf("producer %d at offset %d: aborted is %v", id, offset, got)
			}
		}
	}
	if l.listed > 400 {
		t.Errorf("%d transactions were listed for a range with 300", l.listed)
	}
}

func TestAbortedInHidesDeletedTransactions(t *testing.T) {
	t.Parallel()
	isAborted := fetched.AbortedIn(&abortingLog{start: 5})
	if !isAborted(transactional(1, 4)) || isAborted(transactional(1, 5)) {
		t.Error("want only the batch below the log start to be hidden")
	}
}
