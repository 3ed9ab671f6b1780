package broker

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
)

const (
	// leaseWithin is how long a client waits for a block of producer ids. Kafka does not
	// wait, and answers the first request of a broker with an error.
	leaseWithin = time.Second
	// prefetchBelow is how many ids are left of a block when the next one is leased: a
	// tenth (RPCProducerIdManager.PID_PREFETCH_THRESHOLD).
	prefetchBelow = 100
)

// producerIDs are the ids left in blocks that the controller has leased to this broker
// (RPCProducerIdManager). They are lost with the broker.
type producerIDs struct {
	mu             sync.Mutex
	current, spare election.ProducerIDBlock
	leased         chan struct{} // closed when the lease in progress has ended; nil without one
}

// NextProducerID returns a producer id that was never given out before. Its error is
// COORDINATOR_LOAD_IN_PROGRESS, when the controller leases no ids.
func (b *Broker) NextProducerID(ctx context.Context) (int64, error) {
	id, ok, leased := b.takeProducerID()
	if !ok {
		select {
		case <-leased:
		case <-time.After(leaseWithin):
		case <-ctx.Done():
		}
		id, ok, _ = b.takeProducerID()
	}
	if !ok {
		return -1, kerr.CoordinatorLoadInProgress
	}
	return int64(b.Config.FirstProducerID) + id, nil
}

// takeProducerID takes an id of the current block, and leases another block in time.
func (b *Broker) takeProducerID() (id int64, ok bool, leased <-chan struct{}) {
	p := &b.producerIDs
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current.Count == 0 {
		p.current, p.spare = p.spare, election.ProducerIDBlock{}
	}
	if p.current.Count > 0 {
		id, ok = p.current.First, true
		p.current.First++
		p.current.Count--
	}
	if p.leased == nil && p.spare.Count == 0 && p.current.Count <= prefetchBelow {
		p.leased = make(chan struct{})
		b.Spawn(b.leaseProducerIDs)
	}
	return id, ok, p.leased
}

func (b *Broker) leaseProducerIDs() {
	answer, err := b.Controller.Do(b.Ctx, &election.AllocateProducerIDs{Broker: b.Config.ID, Epoch: b.epoch.Load()})
	block, ok := answer.(election.ProducerIDBlock)
	if err == nil && !ok {
		err = fmt.Errorf("unexpected answer %T", answer)
	}
	if err != nil {
		b.Logger.Warn("the controller leases no producer ids", "error", err)
	}
	p := &b.producerIDs
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spare = block
	close(p.leased)
	p.leased = nil
}
