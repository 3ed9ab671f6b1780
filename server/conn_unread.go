package server

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/hidden"
	"github.com/minikafka/minikafka/internal/base/socket"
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

const (
	// stalledAfter ends the wait for a connection that makes no progress. Any other wait is limited by bytes and not by time,
	// because a machine may be busy, and the clock of a synctest bubble stands still while a producer is.
	stalledAfter = 2 * time.Second
	// noticeFaultsWithin is how soon a wait notices a pause, a bad disk, or a client that has stopped reading.
	noticeFaultsWithin = 2 * time.Millisecond
	// A connection is about other topics after this many requests in a row without a record for the wanted ones.
	mostOtherRequests = 32
)

// unreadWait is a wait for the requests that a client had written to its connection at some moment.
type unreadWait struct {
	conn   *conn
	topics map[string]bool
	sent   socket.Sent
	// otherRequests and otherBytes count what has come since the latest record for the topics. conn.mu guards them.
	otherRequests, otherBytes int
	// queued is the latest size of the client's queue, and refilled the sum of its increases.
	queued, refilled int64
}

// FinishProducing notes how much each client has written, and then waits for those bytes. Later ones do not prolong the wait.
func (v insideView) FinishProducing(topics map[string]bool) {
	var waits []*unreadWait
	for _, c := range v.server.allConns() {
		if !c.socket.CaughtUp() || c.hasSentWithoutAcks() {
			waits = append(waits, c.beginWait(topics))
		}
	}
	for _, w := range waits {
		w.await()
		w.end()
	}
}

// hasSentWithoutAcks reports whether records may be on their way although the broker has caught up.
func (c *conn) hasSentWithoutAcks() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.withoutAcks
}

func (c *conn) beginWait(topics map[string]bool) *unreadWait {
	sent := c.socket.Sent()
	w := &unreadWait{conn: c, topics: topics, sent: sent, queued: sent.Queued}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waits = append(c.waits, w)
	return w
}

func (w *unreadWait) end() {
	c := w.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waits = slices.DeleteFunc(c.waits, func(other *unreadWait) bool { return other == w })
}

func (w *unreadWait) await() {
	c := w.conn
	for stalled := time.Duration(0); stalled < stalledAfter; {
		progress := c.socket.Progress.Next()
		if w.isHandled() || c.isHeldUp() || w.isBusyElsewhere() {
			return
		}
		select {
		case <-progress:
			stalled = 0
		case <-time.After(noticeFaultsWithin):
			stalled += noticeFaultsWithin
		case <-c.ctx.Done():
			return
		}
	}
}

// isHandled reports whether the broker has finished with the awaited bytes.
func (w *unreadWait) isHandled() bool {
	c := w.conn
	c.mu.Lock()
	readsAhead := c.watching != nil && c.pipelined
	c.mu.Unlock()
	if readsAhead {
		return false
	}
	consumed := c.socket.Consumed()
	if consumed >= w.sent.Bytes {
		return true
	}
	return c.socket.CaughtUp() && consumed >= c.socket.Sent().Bytes // The first count can be too high.
}

// isBusyElsewhere reports whether the client keeps up with the broker, but sends nothing for the topics. Only further writes
// show that. A long queue does not, because the awaited record may be the last one in it.
func (w *unreadWait) isBusyElsewhere() bool {
	c := w.conn
	c.mu.Lock()
	requests, bytes := w.otherRequests, w.otherBytes
	c.mu.Unlock()
	if requests <= mostOtherRequests || w.sent.Closed {
		return false
	}
	return w.writtenSince() > int64(bytes/2)
}

// writtenSince returns a lower bound for the bytes that the client has written during the wait.
func (w *unreadWait) writtenSince() int64 {
	queued := w.conn.socket.Sent().Queued
	w.refilled += max(queued-w.queued, 0)
	w.queued = queued
	return max(w.refilled, w.conn.socket.Arrived()-w.sent.Bytes)
}

// isHeldUp reports whether the connection's requests wait for more than the broker's own work.
func (c *conn) isHeldUp() bool {
	c.mu.Lock()
	held := c.held
	c.mu.Unlock()
	badDisk := c.server.Config.DiskIsBad != nil && c.server.Config.DiskIsBad()
	return held || badDisk || c.server.Paused() || c.socket.Congested()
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

// informWaits shows a request to those who wait for the connection. It holds a Produce request whose client waits for the
// response itself.
func (c *conn) informWaits(q kmsg.Request, bytes int) {
	produce, isProduce := q.(*kmsg.ProduceRequest)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case !isProduce:
	case produce.Acks == 0:
		c.withoutAcks = true
	default:
		c.holdLocked()
	}
	for _, w := range c.waits {
		if isProduce && slices.ContainsFunc(produce.Topics, w.wants) {
			w.otherRequests, w.otherBytes = 0, 0
		} else {
			w.otherRequests++
			w.otherBytes += bytes
		}
	}
}

func (w *unreadWait) wants(t kmsg.ProduceRequestTopic) bool {
	if known := w.conn.server.Image().TopicsByID[t.TopicID]; known != nil {
		return w.topics[known.Name]
	}
	return w.topics[t.Topic]
}
