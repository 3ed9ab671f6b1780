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

// FinishProducing first waits for the requests that have arrived when it is called. The producers then share one time limit.
func (v insideView) FinishProducing(ctx context.Context) {
	conns := v.server.conns.list(false)
	arrived := make([]int64, len(conns))
	for i, c := range conns {
		arrived[i] = c.socket.Arrived()
	}
	var producers []*conn
	for i, c := range conns {
		if c.handleUpTo(ctx, arrived[i]) && c.hasProduced() {
			producers = append(producers, c)
		}
	}
	for began := time.Now(); len(producers) > 0 && time.Since(began) < quietAfter; {
		producers = handleHeldBack(ctx, producers)
	}
}

// handleHeldBack waits for the requests that TCP has held back on the clients' side. It returns the connections that had any.
func handleHeldBack(ctx context.Context, conns []*conn) (busy []*conn) {
	arrived := map[*conn]int64{}
	for _, c := range conns {
		c.socket.Acknowledge()
		if bytes := c.socket.Arrived(); c.socket.Consumed() < bytes {
			arrived[c] = bytes
		}
	}
	for c, bytes := range arrived {
		if c.handleUpTo(ctx, bytes) {
			busy = append(busy, c)
		}
	}
	return busy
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
