package audit

import "testing"

// TestOrderOfBatches: neighbouring batches are one event, unless another outcome is between them.
func TestOrderOfBatches(t *testing.T) {
	t.Parallel()
	var q eventQueue
	for i, kind := range []EventKind{Acknowledged, Acknowledged, Refused, Acknowledged} {
		q.batch(Event{Kind: kind, Topic: "orders"}, int64(i), int64(i), 1)
	}
	want := []string{"acknowledges offsets 0-1", "does not acknowledge 1 record", "acknowledges offset 3"}
	got := q.since(0)
	for i, e := range got {
		if len(got) != len(want) || e.Text != want[i] {
			t.Fatalf("%+v, want %q", got, want)
		}
	}
}
