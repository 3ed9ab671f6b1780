package explore

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/process"
	"github.com/minikafka/minikafka/internal/socket"
	"github.com/minikafka/minikafka/server/faults"
)

// workerWithin is how long the first record of --drive waits for the program. Producers time out after 30 s.
const workerWithin = 15 * time.Second

// callers tells the Kafka clients of --drive from those of the program. In a task queue, the call itself is the
// producer, and its records are the program's input.
type callers struct {
	waited atomic.Bool // a record has waited for the program
	fed    atomic.Bool // a call has written input

	mu    sync.Mutex // guards the following
	call  *process.Instance
	owned map[*net.TCPAddr]bool // by connection
}

// start is [process.Start] for a call.
func (c *callers) start(ctx context.Context, command process.Command) (*process.Instance, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	call, err := process.Start(ctx, command)
	if err == nil {
		c.call = call
	}
	return call, err
}

// sent reports whether a request comes from a call. A client waits for its first response, so it is still running
// when its connection is looked up.
func (c *callers) sent(q *faults.Request) bool {
	peer := socket.Peer(q.Context)
	c.mu.Lock()
	defer c.mu.Unlock()
	if peer == nil {
		return false
	}
	owned, known := c.owned[peer]
	if !known {
		if c.owned == nil {
			c.owned = map[*net.TCPAddr]bool{}
		}
		owned = c.call != nil && c.call.ConnectsFrom(peer.Port)
		c.owned[peer] = owned
	}
	return owned
}

// haveConnected reports whether a call has been a client of the cluster.
func (c *callers) haveConnected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(slices.Collect(maps.Values(c.owned)), true)
}

// admit reports whether the records of a call are input. Like --input, the first ones wait until the program has its
// position, and until an accident wants them.
func (s *supervisor) admit(q *faults.Request) (isInput bool) {
	r := s.run
	goesTo := func(reads map[string]bool) bool {
		return slices.ContainsFunc(accident.Points(q), func(p accident.Point) bool { return reads[p.Topic] })
	}
	isRead := func() bool { return goesTo(r.watch.snapshot().reads) }
	if r.normal != nil && !goesTo(r.normal.reads) {
		return false
	}
	if !s.callers.waited.Swap(true) {
		until(q.Context, workerWithin, isRead)
	}
	if r.normal == nil && !isRead() {
		return false
	}
	isFirst := !s.callers.fed.Swap(true)
	if isFirst && r.scenario.timesInput() && len(s.Inputs) == 0 {
		r.act.begin(nil)
		r.act.awaitInputDue()
	}
	return true
}
