package inject

import (
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/server/faults"
)

var errDropped = errors.New("an accident has dropped the request")

// heldRequest is a request that waits for an accident.
type heldRequest struct {
	body kmsg.Request
	// serve carries the request out only once, however often it is called.
	serve Serve
	// hungUp is closed when its connection has ended.
	hungUp <-chan struct{}
}

func newHeldRequest(q *faults.Request, serve Serve) *heldRequest {
	return &heldRequest{body: q.Body, serve: sync.OnceValues(serve), hungUp: q.Context.Done()}
}

// gate decides which requests of the program are held.
type gate struct {
	mu sync.Mutex // guards the following
	// barrier is where held requests wait. Each time the gate opens, it gets a new one.
	barrier  *barrier
	holdsAll bool
	expected *Expectation
}

// barrier is where requests wait until the gate next opens.
type barrier struct {
	lifted chan struct{}
	// These are set before lifted is closed.
	drops, fetchesLast bool
}

func newBarrier() *barrier { return &barrier{lifted: make(chan struct{})} }

// Expectation is a request that an accident waits for.
type Expectation struct {
	matches func(kmsg.Request) bool
	arrived chan *heldRequest
}

// admit returns the current barrier, and reports whether a request must wait there.
func (g *gate) admit(request *heldRequest) (_ *barrier, held bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.expected != nil && g.expected.matches(request.body) {
		g.expected.arrived <- request
		g.expected = nil
		return g.barrier, true
	}
	return g.barrier, g.holdsAll
}

func (g *gate) expect(x *Expectation) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.expected = x
}

func (g *gate) holdAll(fetchesLast bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holdsAll = true
	g.barrier.fetchesLast = fetchesLast
}

// open lets go of all held requests, and holds no further ones.
func (g *gate) open(drop bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.barrier.drops = drop
	close(g.barrier.lifted)
	g.barrier = newBarrier()
	g.holdsAll = false
	g.expected = nil
}

// wait holds a request until the barrier is lifted, and then carries it out or drops it.
func (b *barrier) wait(ctx context.Context, request *heldRequest) (kmsg.Response, error) {
	<-b.lifted
	if b.fetchesLast && isFetch(request.body) {
		notify.Sleep(ctx, SlowResponse)
	}
	if b.drops || notify.Closed(request.hungUp) {
		return nil, errDropped
	}
	return request.serve()
}
