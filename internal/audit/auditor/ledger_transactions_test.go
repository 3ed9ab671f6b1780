package auditor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// After an unclean election, a coordinator can give out an epoch again, also at the end of a transaction without records.
func TestRepeatedEpochBeginsAnotherTransaction(t *testing.T) {
	t.Parallel()
	const transactional = 0x10
	batch := &log.Batch{Attributes: transactional, ProducerID: 7, ProducerEpoch: 2}
	now := time.Now()
	for name, tc := range map[string]struct {
		arrived time.Time
		same    bool
	}{
		"a later request":               {now.Add(time.Second), false},
		"a late response to an old one": {now.Add(-time.Second), true},
	} {
		l := NewLedger()
		open := l.transaction(&kmsg.ProduceRequest{}, batch, now)
		response := &kmsg.EndTxnResponse{ProducerID: 7, ProducerEpoch: 2}
		l.ended(&Exchange{Arrived: tc.arrived, Response: response}, &kmsg.EndTxnRequest{Version: 5, ProducerID: 7, ProducerEpoch: 1})
		if same := l.transaction(&kmsg.ProduceRequest{}, batch, now) == open; same != tc.same {
			t.Errorf("%s: the next batch is in the same transaction: %v, want %v", name, same, tc.same)
		}
	}
}

// historyWithoutFaults returns a history of a cluster in which only the test causes faults.
func historyWithoutFaults() *history {
	h := newHistory(1, defaultBounds)
	h.faults = 0
	h.ledger.Outside = false
	return h
}

// startProducer returns an idempotent producer for the first topic.
func (h *history) startProducer(clientID string, transactional bool) *simulatedProducer {
	p := &simulatedProducer{clientID: clientID, acks: -1, idempotent: true, transactional: transactional}
	p.library = advice.Libraries["franz-go"]
	h.restart(p)
	return p
}

// A producer repeats an aborted transaction, and its commit succeeds without a response. The records are not abandoned.
func TestUnansweredCommitReplacesAbortedRecords(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ behindOpen, retried, deleted bool }{
		"behind an open transaction": {behindOpen: true},
		"after a retry":              {retried: true},
		"deleted by retention":       {deleted: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				h := historyWithoutFaults()
				l := h.logs[partitionOf(0, 0)]
				if row.behindOpen {
					other := h.startProducer("other", true)
					h.send(other, h.newBatch(other, 0))
				}
				shop := h.startProducer("shop", true)
				batch := h.newBatch(shop, 0)
				h.send(shop, batch)
				h.endTransaction(shop, commitRefused)
				if r := h.ledger.Report(h); r.Count(audit.Abandoned) != int64(len(batch.records)) {
					t.Fatalf("want %d abandoned records before the transaction is repeated:\n%v", len(batch.records), r)
				}

				if row.retried {
					h.loseResponse(shop, batch, shop.exchange(l, batch))
				}
				h.send(shop, batch)
				l.mark(shop, true)
				h.loseCommit(shop)
				if row.deleted {
					l.Log.Start = l.Log.End
				}
				r := h.ledger.Report(h)
				if len(r.Findings) > 0 {
					t.Errorf("want no finding after the transaction is repeated:\n%v", r)
				}
				if omitsKind(r, audit.Abandoned, l.Topic) != row.deleted {
					t.Errorf(`want a "Not judged" if, and only if, the log does not show the commit:\n%v`, r)
				}
			})
		})
	}
}

// Missing records may be in an open transaction. But what the brokers have seen of a later producer comes first.
func TestCauseOfMissingRecordsWithAnOpenTransaction(t *testing.T) {
	t.Parallel()
	throttled := advice.Setback{Kind: advice.Throttled, ClientID: "shop", What: "throttled the client"}
	for cause, row := range map[string]struct {
		commitLost, shopSends bool
		happen                func(*Ledger) // at the end, or nil
	}{
		"A transaction is still open":           {shopSends: true},
		"The last commit got no final response": {commitLost: true},
		"broker 0 shut down":                    {commitLost: true, shopSends: true, happen: func(l *Ledger) { l.NodeChanged(0, ShutDown) }},
		"broker 0 throttled the client":         {commitLost: true, shopSends: true, happen: func(l *Ledger) { l.Saw(throttled) }},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				h := historyWithoutFaults()
				other := h.startProducer("other", true)
				h.send(other, h.newBatch(other, 0))
				if row.commitLost {
					h.loseCommit(other)
				}
				if row.shopSends {
					shop := h.startProducer("shop", false)
					h.send(shop, h.newBatch(shop, 0))
				}
				if row.happen != nil {
					row.happen(h.ledger)
				}

				r := h.ledger.ReportExpecting(h, Expectation{Topic: topicName(0), Count: int64(len(h.records))})
				if missing := r.Find(audit.Missing); len(missing) != 1 || !strings.Contains(missing[0].Cause+strings.Join(missing[0].Seen, " "), cause) {
					t.Errorf("want missing records with %q:\n%v", cause, r)
				}
			})
		})
	}
}

func TestUnusedTransactionalIDsAreForgotten(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.bounds.producers = 2
	begin := func(name string, producerID int64) {
		const transactional = 0x10
		l.transaction(&kmsg.ProduceRequest{TransactionID: &name}, &log.Batch{Attributes: transactional, ProducerID: producerID}, time.Now())
	}
	begin("open", 100)
	for id := range int64(10) {
		l.owner(fmt.Sprint("without records ", id))
		begin(fmt.Sprint("committed ", id), id)
		l.ended(&Exchange{Response: &kmsg.EndTxnResponse{}}, &kmsg.EndTxnRequest{ProducerID: id, Commit: true})
	}
	if len(l.owners) > 3 || l.owners["open"] == nil {
		t.Errorf("the ledger remembers %v, want the open transaction's id and two others at most", slices.Sorted(maps.Keys(l.owners)))
	}
}
