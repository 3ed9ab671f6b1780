package replication

import (
	"context"
	"sync"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/log"
)

// Holds are the partitions that followers must not copy for now. Tests use it; all
// brokers of a cluster share one value.
type Holds struct {
	mu       sync.Mutex
	held     map[log.PartitionID]int
	stalled  map[log.PartitionID]int
	released notify.Notifier
}

// NewHolds returns a value that holds nothing.
func NewHolds() *Holds {
	return &Holds{held: map[log.PartitionID]int{}, stalled: map[log.PartitionID]int{}}
}

// Hold stops copying until release is called. If a partition is held several times, all
// must be released. Calling release again does nothing.
func (h *Holds) Hold(id log.PartitionID) (release func()) {
	h.add(h.held, id, 1)
	return sync.OnceFunc(func() {
		h.add(h.held, id, -1)
		h.released.Signal()
	})
}

// Stall is Hold, but the followers stay in the ISR however long it lasts. An accident uses it to prolong the
// short time in which only the leader has a record.
func (h *Holds) Stall(id log.PartitionID) (release func()) {
	h.add(h.stalled, id, 1)
	free := h.Hold(id)
	return sync.OnceFunc(func() {
		free()
		h.add(h.stalled, id, -1)
	})
}

// IsHeld reports whether the followers of a partition must not copy.
func (h *Holds) IsHeld(id log.PartitionID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.held[id] > 0
}

func (h *Holds) isStalled(id log.PartitionID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stalled[id] > 0
}

func (h *Holds) add(counts map[log.PartitionID]int, id log.PartitionID, n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	counts[id] += n
}

// wait returns when the partition is not held, or with ctx's error.
func (h *Holds) wait(ctx context.Context, id log.PartitionID) error {
	for {
		h.mu.Lock()
		held, released := h.held[id] > 0, h.released.Next()
		h.mu.Unlock()
		if !held {
			return nil
		}
		select {
		case <-released:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
