package fabric

import (
	"sync"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// UnnoticedCrashes is the set of brokers whose crash the controllers must not notice yet, so they do not fence them.
// The zero value is empty.
type UnnoticedCrashes struct {
	removed notify.Notifier

	mu      sync.Mutex // guards brokers
	brokers map[int32]bool
}

// Add keeps a broker from being fenced.
func (c *UnnoticedCrashes) Add(broker int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.brokers == nil {
		c.brokers = map[int32]bool{}
	}
	c.brokers[broker] = true
}

// Remove lets a broker be fenced again.
func (c *UnnoticedCrashes) Remove(broker int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.brokers[broker] {
		delete(c.brokers, broker)
		c.removed.Signal()
	}
}

// Has reports whether a broker must not be fenced.
func (c *UnnoticedCrashes) Has(broker int32) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.brokers[broker]
}

// Removed returns a channel that is closed when the next broker is removed.
func (c *UnnoticedCrashes) Removed() <-chan struct{} { return c.removed.Next() }
