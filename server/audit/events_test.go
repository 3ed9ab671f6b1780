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
