package transactions

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/coordinatortest"
)

// harness runs one shard without a broker: it has a log, a clock and timers.
type harness struct {
	*testing.T
	*Shard
	*coordinatortest.Runtime
	log       []coordinator.Record
	level     int16 // of transaction.version
	decisions []Decision
	// held are the Done functions of uncommitted operations while holding is set.
	holding bool
	held    []func(error)
	fresh   int64
}

func newHarness(t *testing.T, log ...coordinator.Record) *harness {
	h := &harness{
		T: t, Runtime: coordinatortest.New(time.UnixMilli(1_000_000), nil), level: 2, fresh: 1000,
	}
	h.Shard = New(h, Config{
		AbortInterval: 10 * time.Second, ExpireInterval: time.Hour, Expiration: 7 * 24 * time.Hour,
		Decided: func(_ context.Context, _ int32, d Decision) { h.decisions = append(h.decisions, d) },
	})
	for _, r := range log {
		if err := h.Replay(coordinator.Position{ProducerID: -1}, r); err != nil {
			t.Fatal(err)
		}
	}
	h.log = log
	h.Loaded()
	h.advance(0)
	return h
}

// Image returns metadata with the level of transaction.version.
func (h *harness) Image() *election.Image {
	return &election.Image{Features: map[string]int16{versionFeature: h.level}}
}

// advance moves the clock and runs the timers that are due.
func (h *harness) advance(d time.Duration) {
	h.Pass(d, func(_ string, op coordinatortest.Operation) {
		o, err := op()
		if err != nil {
			h.Fatal(err)
		}
		h.write(o)
	})
}

func (h *harness) write(o coordinator.Outcome) {
	for _, r := range o.Records {
		if !o.Applied {
			if err := h.Replay(coordinator.Position{ProducerID: -1}, r); err != nil {
				h.Fatal(err)
			}
		}
		h.log = append(h.log, r)
	}
	if o.Done == nil {
		return
	}
	if h.holding {
		h.held = append(h.held, o.Done)
		return
	}
	o.Done(nil)
}

func (h *harness) release(err error) {
	held := h.held
	h.holding, h.held = false, nil
	for _, done := range held {
		done(err)
	}
}

func (h *harness) freshID() int64 {
	h.fresh++
	return h.fresh
}

func (h *harness) init(q InitRequest) (*Transaction, error) {
	if q.TimeoutMs == 0 {
		q.TimeoutMs = 60_000
	}
	if err := q.Validate(900_000); err != nil {
		return nil, err
	}
	q.Fresh = h.freshID()
	t, o, err := h.InitProducerID(q)
	h.write(o)
	if t == nil && err == nil {
		err = kerr.ConcurrentTransactions
	}
	return t, err
}

// producer makes a new producer.
func (h *harness) producer(id string) *Transaction {
	t, err := h.init(InitRequest{ID: id, ProducerID: -1, Epoch: -1})
	if err != nil {
		h.Fatalf("InitProducerId: %v", err)
	}
	return t
}

func (h *harness) add(t *Transaction, version int16, partitions ...Partition) error {
	o, err := h.AddPartitions(AddRequest{ID: t.ID, ProducerID: t.ProducerID, Epoch: t.Epoch, Version: version, Partitions: partitions})
	h.write(o)
	return err
}

func (h *harness) endTxn(q EndRequest) (*Transaction, error) {
	q.Fresh = h.freshID()
	t, o, err := h.EndTransaction(q)
	h.write(o)
	return t, err
}

// markers completes the last decided transaction.
func (h *harness) markers() {
	if len(h.decisions) == 0 {
		h.Fatal("nothing was decided")
	}
	d := h.decisions[len(h.decisions)-1]
	h.decisions = nil
	o, err := h.Complete(d, h.freshID())
	if err != nil {
		h.Fatal(err)
	}
	h.write(o)
}

func (h *harness) state(id string) *Transaction {
	t, ok := h.ids.Get(id)
	if !ok {
		h.Fatalf("no transaction %q", id)
	}
	return t
}
