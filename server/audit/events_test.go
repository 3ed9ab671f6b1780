package audit

import "testing"

// TestOrderOfBatches: neighbouring batches are one event, unless another outcome is between them.
func TestOrderOfBatches(t *testing.T) {
	t.Parallel()
	var q eventQueue
	for i, kind := range []EventKind{Acknowledged, Acknowledged, Refused, Acknowledged, Acknowledged} {
		q.batch(queuedEvent{Event: Event{Kind: kind, Topic: "orders"}, first: int64(i), last: int64(i), count: 1, noAcks: i > 3})
	}
	want := []string{"acknowledges offsets 0-1", "does not acknowledge 1 record", "acknowledges offset 3", "stores offset 4"}
	got := q.since(0)
	for i, e := range got {
		if len(got) != len(want) || e.Text != want[i] {
			t.Fatalf("%+v, want %q", got, want)
		}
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
