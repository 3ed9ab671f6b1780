package auditor

import (
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// TestOrderOfBatches: neighbouring batches are one event, unless another outcome is between them.
func TestOrderOfBatches(t *testing.T) {
	t.Parallel()
	var q eventQueue
	for i, kind := range []audit.EventKind{audit.Acknowledged, audit.Acknowledged, audit.Refused, audit.Acknowledged, audit.Acknowledged} {
		q.batch(queuedEvent{Event: audit.Event{Kind: kind, Topic: "orders"}, first: int64(i), last: int64(i), count: 1, noAcks: i > 3})
	}
	want := []string{"acknowledges offsets 0-1", "does not acknowledge 1 record", "acknowledges offset 3", "stores offset 4"}
	got := q.since(0)
	for i, e := range got {
		if len(got) != len(want) || e.Text != want[i] {
			t.Fatalf("%+v, want %q", got, want)
		}
	}
}

func TestRetriesAreNotCountedAsRecords(t *testing.T) {
	t.Parallel()
	var q eventQueue
	for range 4 {
		q.batch(queuedEvent{Event: audit.Event{Kind: audit.Refused, Topic: "orders"}, count: 2})
	}
	if got := q.since(0); len(got) != 1 || got[0].Text != "does not acknowledge 4 batches" {
		t.Errorf("four tries of one batch are %+v", got)
	}
}

func TestOnlyBatchesOfOnePartitionAndBrokerAreJoined(t *testing.T) {
	t.Parallel()
	for name, second := range map[string]audit.Event{"topic": {Topic: "payments"}, "partition": {Partition: 1}, "broker": {Broker: 1}} {
		var q eventQueue
		q.batch(queuedEvent{})
		q.batch(queuedEvent{Event: second})
		if len(q.events) != 2 {
			t.Errorf("a batch of another %s has joined the first", name)
		}
	}
}

func TestFaultSeparatesBatches(t *testing.T) {
	t.Parallel()
	var q eventQueue
	batch := queuedEvent{Event: audit.Event{Kind: audit.Acknowledged, Topic: "orders"}}
	q.batch(batch)
	q.add(audit.Event{Kind: audit.Fault})
	q.batch(batch)
	if len(q.events) != 3 {
		t.Errorf("got %+v, want a batch on each side of the fault", q.events)
	}
}

func TestOldEventsAreDropped(t *testing.T) {
	t.Parallel()
	var q eventQueue
	for range eventsKept + 1 {
		q.add(audit.Event{})
	}
	if n := len(q.events); n > eventsKept || q.events[n-1].Seq != eventsKept+1 {
		t.Errorf("the queue has %d events, want at most the latest %d", n, eventsKept)
	}
}

func TestInSync(t *testing.T) {
	t.Parallel()
	for size, want := range []string{"no broker is in sync", "only broker 1 is in sync", "brokers 1 2 are in sync"} {
		if got := InSync([]int32{1, 2}[:size]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
