package transactions

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// openIn returns a producer with an open transaction in an epoch.
func (h *harness) openIn(epoch int16) *Transaction {
	p := *h.producer(id)
	p.Epoch = epoch
	h.ids.Set(id, &p)
	want(h.T, "add", h.add(&p, 2, p0), nil)
	return &p
}

// A producer that times out in its last epoch continues with another producer id. The answers are
// those of Apache Kafka 4.4.0.
func TestTimeoutInTheLastEpoch(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	p := h.openIn(math.MaxInt16 - 1)
	h.advance(2 * time.Minute)
	if _, err := h.Complete(h.decisions[0]); !errors.Is(err, ErrNeedsProducerID) {
		t.Errorf("completed without a producer id: %v", err)
	}
	h.markers()
	renewed := func(what string, got *Transaction, err error, epoch int16) {
		t.Helper()
		if err != nil || got.ProducerID == p.ProducerID || got.Epoch != epoch {
			t.Errorf("%s: %+v, %v; want another producer id, in epoch %d", what, got, err, epoch)
		}
	}
	want(t, "add", h.add(p, 2, p0), kerr.InvalidProducerIDMapping)
	_, err := h.endTxn(EndRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Commit: true, Version: 2})
	want(t, "commit", err, kerr.InvalidTxnState)
	got, err := h.endTxn(EndRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Version: 2})
	renewed("abort", got, err, 0)
	got, err = h.init(InitRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch})
	renewed("InitProducerId", got, err, 0)
	renewed("a successor", h.producer(id), nil, 1)
}

// Earlier releases gave the fencing epoch to clients, and let it overflow. Such transactions end.
func TestStoredEpochsBeyondTheLast(t *testing.T) {
	t.Parallel()
	for _, stored := range []struct {
		state State
		epoch int16
	}{{Ongoing, math.MaxInt16}, {PrepareCommit, math.MinInt16}} {
		p := created(id, 7).added([]Partition{p0}, 2, 0)
		p.State, p.Epoch = stored.state, stored.epoch
		h := newHarness(t, p.record(true))
		h.advance(time.Minute)
		if len(h.decisions) != 1 || h.decisions[0].Epoch != math.MaxInt16 {
			t.Fatalf("%+v: decided %+v", stored, h.decisions)
		}
		h.markers()
		if s := h.state(id); s.ProducerID == p.ProducerID || s.Epoch != 0 {
			t.Errorf("%+v: %+v", stored, s)
		}
	}
}
