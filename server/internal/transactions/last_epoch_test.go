package transactions

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

const lastEpoch = math.MaxInt16 - 1

// openInLastEpoch returns a producer with an open transaction in its last epoch.
func (h *harness) openInLastEpoch() *Transaction {
	p := *h.producer(id)
	p.Epoch = lastEpoch
	h.ids.Set(id, &p)
	want(h.T, "add", h.add(&p, 2, p0), nil)
	return &p
}

// A producer that times out in its last epoch continues with another producer id. The answers are
// those of Apache Kafka 4.4.0.
func TestTimeoutInTheLastEpoch(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	p := h.openInLastEpoch()
	h.advance(2 * time.Minute)
	if _, err := h.Complete(h.decisions[0], noProducerID); !errors.Is(err, ErrNeedsProducerID) {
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

// Without KIP-890, the producer id changes only with the next InitProducerId.
func TestTimeoutInTheLastEpochWithoutBump(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.level = 1
	p := h.openInLastEpoch()
	h.advance(2 * time.Minute)
	h.markers()
	want(t, "add", h.add(p, 0, p0), kerr.ProducerFenced)
}

func TestNewProducerIDIsAskedFor(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	first := InitRequest{ID: id, ProducerID: noProducerID, Epoch: noEpoch, Fresh: noProducerID}
	_, _, err := h.InitProducerID(first)
	want(t, "the first producer", err, ErrNeedsProducerID)
	p := h.openInLastEpoch()
	end := EndRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Version: 2, Fresh: noProducerID}
	_, _, err = h.EndTransaction(end)
	want(t, "the end of the last epoch", err, ErrNeedsProducerID)
	end.Version = 0
	_, err = h.endTxn(end)
	want(t, "an end that keeps the epoch", err, nil)
	h.markers()
	_, _, err = h.InitProducerID(first)
	want(t, "a successor in the last epoch", err, ErrNeedsProducerID)
}

// After the producer id has changed, only the last epoch of the previous one is a retry. Any other request is a zombie's.
func TestRequestsAfterTheProducerIDHasChanged(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name              string
		otherID           int64 // is added to the previous producer id
		epoch             int16
		hasContinued      bool // the producer has committed a transaction with its new id
		wantEnd, wantInit error
	}{
		{name: "a retry", epoch: lastEpoch},
		{name: "an earlier epoch", wantEnd: kerr.InvalidProducerIDMapping, wantInit: kerr.ProducerFenced},
		{name: "an unknown producer id", otherID: -1, epoch: lastEpoch, wantEnd: kerr.InvalidProducerIDMapping, wantInit: kerr.ProducerFenced},
		{name: "a late retry", epoch: lastEpoch, hasContinued: true, wantEnd: kerr.InvalidProducerIDMapping, wantInit: kerr.ProducerFenced},
	} {
		h := newHarness(t)
		p := h.openInLastEpoch()
		end := EndRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch, Commit: true, Version: 2}
		_, err := h.endTxn(end)
		want(t, "commit", err, nil)
		h.markers()
		if test.hasContinued {
			h.reach(CompleteCommit)
		}
		end.ProducerID += test.otherID
		end.Epoch = test.epoch
		_, err = h.endTxn(end)
		want(t, "EndTxn of "+test.name, err, test.wantEnd)
		_, err = h.init(InitRequest{ID: id, ProducerID: end.ProducerID, Epoch: end.Epoch})
		want(t, "InitProducerId of "+test.name, err, test.wantInit)
	}
}

// A producer that names its last epoch gets a new producer id, and the same one if it retries.
func TestInitInTheLastEpoch(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	p := *h.producer(id)
	p.Epoch = lastEpoch
	h.ids.Set(id, &p)
	for _, what := range []string{"at first", "a retry"} {
		got, err := h.init(InitRequest{ID: id, ProducerID: p.ProducerID, Epoch: p.Epoch})
		if err != nil || got.ProducerID != p.ProducerID+1 || got.Epoch != 0 {
			t.Errorf("%s: %+v, %v; want the next producer id, in epoch 0", what, got, err)
		}
	}
}
