// Package unnoticed records the crashes that controllers must not notice yet.
//
// The fabric of a cluster keeps that record, as it keeps all faults of nodes. Its methods would be public and frozen,
// so the fabric embeds a [Holder] instead, which only [Of] can open.
package unnoticed

import (
	"sync"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// Crashes is the set of brokers that must not be fenced.
type Crashes struct {
	removed notify.Notifier

	mu      sync.Mutex // guards brokers
	brokers map[int32]bool
}

// Add keeps a broker from being fenced.
func (c *Crashes) Add(broker int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.brokers == nil {
		c.brokers = map[int32]bool{}
	}
	c.brokers[broker] = true
}

// Remove lets a broker be fenced again.
func (c *Crashes) Remove(broker int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.brokers[broker] {
		delete(c.brokers, broker)
		c.removed.Signal()
	}
}

// Has reports whether a broker must not be fenced.
func (c *Crashes) Has(broker int32) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.brokers[broker]
}

// Removed returns a channel that is closed when the next broker is removed.
func (c *Crashes) Removed() <-chan struct{} { return c.removed.Next() }

// Holder gives [Crashes] to the struct that embeds it, and adds no exported name to that struct.
type Holder struct{ crashes Crashes }

func (h *Holder) held() *Crashes { return &h.crashes }

// Of returns the crashes of a fabric.
func Of(fabric interface{ held() *Crashes }) *Crashes { return fabric.held() }
