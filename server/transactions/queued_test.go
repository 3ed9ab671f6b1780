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
