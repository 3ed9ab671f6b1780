package transactions

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// A late batch must not be verified between the markers and the completion: nobody would end its
// transaction.
func TestVerifyWhileTheCompletionIsQueued(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	p := h.producer(id)
	want(t, "add", h.add(p, 0, p0), nil)
	_, err := h.endTxn(EndRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch})
	want(t, "abort", err, nil)
	h.holding = true
	h.markers()
	_, err = h.Verify(AddRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Partitions: []Partition{p0}})
	want(t, "verify", err, kerr.ConcurrentTransactions)
}

// A producer is not told that it is fenced before that is stored.
func TestQueuedFence(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	p := h.producer(id)
	want(t, "add", h.add(p, 0, p0), nil)
	h.holding = true
	_, err := h.init(InitRequest{ID: id, ProducerID: -1, Epoch: -1})
	want(t, "a successor", err, kerr.ConcurrentTransactions)
	_, err = h.Verify(AddRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Partitions: []Partition{p0}})
	want(t, "verify", err, nil)
	end := EndRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Commit: true}
	_, err = h.endTxn(end)
	want(t, "commit", err, kerr.ConcurrentTransactions)
	h.release(nil)
	_, err = h.endTxn(end)
	want(t, "commit when the fence is stored", err, kerr.ProducerFenced)
}

// Of two transactions that time out together, the one whose abort is stored gets its markers.
func TestOneOfTwoAbortsIsStored(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	want(t, "add", h.add(h.producer("a"), 2, p0), nil)
	want(t, "add", h.add(h.producer("b"), 2, p0), nil)
	h.holding = true
	h.advance(2 * time.Minute)
	if len(h.held) != 2 {
		t.Fatalf("%d operations abort two transactions", len(h.held))
	}
	h.held[0](nil)
	h.held = h.held[1:]
	h.release(kerr.CoordinatorNotAvailable)
	if len(h.decisions) != 1 || h.decisions[0].ID != "a" {
		t.Errorf("decided %+v", h.decisions)
	}
}

// The next coordinator writes no markers for a decision that it cannot commit.
func TestResumptionFails(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.producer(id)
	h.reach(PrepareCommit)
	h.decisions = nil
	h.holding = true
	h.Loaded()
	h.advance(0)
	h.release(kerr.NotCoordinator)
	if len(h.decisions) > 0 {
		t.Errorf("decided %+v", h.decisions)
	}
}

// A transaction is complete only when its own markers are written.
func TestStaleCompletion(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*harness, *Decision){
		"of an earlier epoch":       func(_ *harness, d *Decision) { d.Epoch-- },
		"of an earlier producer id": func(_ *harness, d *Decision) { d.ProducerID-- },
		"of an expired id":          func(_ *harness, d *Decision) { d.ID = "other" },
		"while the next transaction is open": func(h *harness, _ *Decision) {
			h.markers()
			want(h.T, "add", h.add(h.state(id), 0, p0), nil)
		},
		"while the next decision is queued": func(h *harness, d *Decision) {
			h.markers()
			want(h.T, "add", h.add(h.state(id), 0, p0), nil)
			h.holding = true
			_, err := h.endTxn(EndRequest{ID: id, ProducerID: d.ProducerID, Epoch: d.Epoch})
			want(h.T, "abort", err, nil)
		},
	} {
		h := newHarness(t)
		h.producer(id)
		h.reach(PrepareCommit)
		d := h.decisions[0]
		change(h, &d)
		if out, err := h.Complete(d, noProducerID); err != nil || len(out.Records) > 0 {
			t.Errorf("a completion %s writes %d records, with the error %v", name, len(out.Records), err)
		}
	}
}
