package server

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/hidden"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/groups"
	"github.com/minikafka/minikafka/server/internal/inside"
)

// insideField holds the [inside.Broker] of a [Server].
type insideField = hidden.Field //nolint:unused // Package hidden reaches it.

// insideView implements [inside.Broker]. It is a type of its own so that these methods are not public.
type insideView struct{ server *Server }

func (v insideView) Awaited(ctx context.Context, group string) map[string]time.Duration {
	r := &broker.Request{Ctx: ctx, Broker: v.server.Broker}
	left, _ := broker.ReadGroups(r, r.Broker.GroupPartition(group), func(s *groups.Shard, _ int64) (map[string]time.Duration, error) {
		return hidden.Get[inside.Awaited](s)(group), nil
	})
	return left // After an error, another broker coordinates the group.
}

func (v insideView) FinishProducing(ctx context.Context) {
	for _, c := range v.server.conns.list(false) {
		c.finishProducing(ctx)
	}
}

// finishProducing waits until the requests that have arrived are handled. TCP may still hold further ones on the client's
// side, so it repeats that for a producer, but not for ever: the producer may keep sending.
func (c *conn) finishProducing(ctx context.Context) {
	if !c.handleUpTo(ctx, c.socket.Arrived()) || !c.hasProduced() {
		return
	}
	for began := time.Now(); time.Since(began) < quietAfter; {
		c.socket.Acknowledge()
		arrived := c.socket.Arrived()
		if c.socket.Consumed() >= arrived || !c.handleUpTo(ctx, arrived) {
			return
		}
	}
}

func (c *conn) hasProduced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.produced
}

// noticeFaultsWithin is how soon a wait for a connection notices that the broker has been paused, or that its disk is bad.
const noticeFaultsWithin = 10 * time.Millisecond

// handleUpTo waits until the requests in the first bytes of the connection are handled. It returns false as soon as
// something holds them up.
func (c *conn) handleUpTo(ctx context.Context, bytes int64) bool {
	for {
		progress := c.socket.Progress.Next()
		c.mu.Lock()
		held := c.held
		readsAhead := c.watching != nil && c.pipelined
		c.mu.Unlock()
		badDisk := c.server.Config.DiskIsBad != nil && c.server.Config.DiskIsBad()
		switch {
		case held || badDisk || c.server.Paused():
			return false
		case !readsAhead && c.socket.Consumed() >= bytes:
			return true
		}
		select {
		case <-progress:
		case <-time.After(noticeFaultsWithin):
		case <-c.ctx.Done():
			return false
		case <-ctx.Done():
			return false
		}
	}
}

// hold notes that the request in progress may take long, so that nobody waits for it or for the requests behind it.
func (c *conn) hold() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holdLocked()
}

func (c *conn) holdLocked() {
	c.held = true
	c.socket.Progress.Signal()
}

// holdIfAcknowledged holds a Produce request whose client waits for the response itself.
func (c *conn) holdIfAcknowledged(q kmsg.Request) {
	if produce, is := q.(*kmsg.ProduceRequest); is && produce.Acks != 0 {
		c.hold()
	}
}
