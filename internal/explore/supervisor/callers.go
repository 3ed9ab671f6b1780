package supervisor

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/server/faults"
)

// callers tells the Kafka clients of --drive from those of the program. In a task queue, the call itself is the
// producer, and its records are the program's input.
type callers struct {
	waited atomic.Bool // a record has waited for the program
	fed    atomic.Bool // a call has written input
	blind  func(error) // see [process.Command]

	mu    sync.Mutex // guards the following
	call  *process.Instance
	owned map[*net.TCPAddr]bool // by connection
}

// start is [process.Start] for a call.
func (c *callers) start(ctx context.Context, command process.Command) (*process.Instance, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	command.Blind = c.blind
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
