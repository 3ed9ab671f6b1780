package wire

import (
	"sync"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// A Budget limits the memory of large frames on all connections of a broker, as
// queued.max.request.bytes does in Kafka (MemoryPool). While it is used up, readers of
// large frames wait.
//
// Frames of up to [ChunkSize] are free, so that heartbeats pass while large requests wait.
// As in Kafka the last frame may exceed the budget: even a frame larger than all of it can
// be read.
type Budget struct {
	mu    sync.Mutex
	left  int // below zero while exceeded
	freed notify.Notifier
}

// NewBudget returns a budget of this many bytes.
func NewBudget(bytes int) *Budget { return &Budget{left: bytes} }

// take waits until the budget is not used up, and takes size bytes. It returns false if
// stop is closed first.
func (b *Budget) take(size int, stop <-chan struct{}) bool {
	for {
		freed := b.freed.Next()
		b.mu.Lock()
		free := b.left > 0
		if free {
			b.left -= size
		}
		b.mu.Unlock()
		if free {
			return true
		}
		select {
		case <-freed:
		case <-stop:
			return false
		}
	}
}

// Release returns the memory of a frame after its request was answered. Call it once for
// each frame that ReadFrame returned. A nil budget is allowed.
func (b *Budget) Release(frameLen int) {
	if b == nil || frameLen <= ChunkSize {
		return
	}
	b.mu.Lock()
	b.left += frameLen
	b.mu.Unlock()
	b.freed.Signal()
}
