package kfake

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// anyKey is the key of control functions for all requests.
const anyKey = -1

// controls are the control functions of a cluster.
type controls struct {
	turn    chan struct{}        // full while a function runs; a mutex would stop virtual time
	current atomic.Pointer[call] // nil while none runs

	mu    sync.Mutex // guards byKey
	byKey map[int16][]*control
}

type control struct {
	key        int16
	fn         func(kmsg.Request) (kmsg.Response, error, bool)
	keep, drop atomic.Bool
}

// call is one call of a control function.
type call struct {
	*control
	node int32
}

// Control is [Cluster.ControlKey] for all requests. It is asked after the functions for a key.
func (c *Cluster) Control(fn func(kmsg.Request) (kmsg.Response, error, bool)) {
	c.ControlKey(anyKey, fn)
}

// ControlKey shows fn the requests with an API key before a broker sees them. If fn returns
// false, the next function is asked, and at last the broker. If it returns true, it is
// removed, and the client gets its answer: none for nil, and a closed connection for an error.
// Functions run one at a time, in the order in which they were added.
func (c *Cluster) ControlKey(key int16, fn func(kmsg.Request) (kmsg.Response, error, bool)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byKey[key] = append(c.byKey[key], &control{key: key, fn: fn})
}

// KeepControl keeps the running control function from now on, although it returns true.
func (c *Cluster) KeepControl() { c.running().keep.Store(true) }

// DropControl removes the running control function, whatever else it does.
func (c *Cluster) DropControl() { c.running().drop.Store(true) }

// CurrentNode is the broker whose request the running control function sees, or -1.
func (c *Cluster) CurrentNode() int32 { return c.running().node }

// SleepControl lets control functions run for other connections until wakeup returns, or the
// cluster is closed.
func (c *Cluster) SleepControl(wakeup func()) {
	sleeper := c.current.Swap(nil)
	if sleeper == nil {
		return
	}
	<-c.turn
	c.untilClosed(wakeup)
	c.turn <- struct{}{}
	c.current.Store(sleeper)
}

func (c *controls) running() *call { return cmp.Or(c.current.Load(), &call{&control{}, -1}) }

// untilClosed calls a function of the test, and reports whether it ended before the cluster.
func (c *Cluster) untilClosed(f func()) bool {
	done := make(chan struct{})
	go func() { defer close(done); f() }()
	select {
	case <-done:
		return true
	case <-c.closed.Done():
		return false
	}
}

// interceptor is the fault that shows requests to control functions.
func (c *Cluster) interceptor() faults.Fault {
	return faults.Fault{
		Count: faults.Always,
		Match: func(q kmsg.Request) bool { return listsTopics(q) || len(c.waiting(q)) > 0 },
		Handle: func(r *faults.Request) (kmsg.Response, error) {
			var (
				answer  kmsg.Response
				handled bool
				err     error
			)
			if !c.untilClosed(func() { answer, handled, err = c.ask(r) }) {
				return nil, cluster.ErrClosed
			}
			if !handled {
				return c.work(r)
			}
			return answer, err
		},
	}
}

// ask calls control functions until one handles the request.
func (c *controls) ask(r *faults.Request) (answer kmsg.Response, handled bool, err error) {
	c.turn <- struct{}{}
	defer func() { c.current.Store(nil); <-c.turn }()
	for _, f := range c.waiting(r.Body) {
		if !slices.Contains(c.waiting(r.Body), f) {
			continue // it was removed while an earlier one slept
		}
		c.current.Store(&call{f, r.Broker})
		answer, err, handled = f.fn(r.Body)
		if f.drop.Load() || handled && !f.keep.Load() {
			c.remove(f)
		}
		if handled {
			break
		}
	}
	return answer, handled, err
}

// waiting returns the control functions for a request.
func (c *controls) waiting(q kmsg.Request) []*control {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Concat(c.byKey[q.Key()], c.byKey[anyKey])
}

func (c *controls) remove(f *control) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byKey[f.key] = slices.DeleteFunc(c.byKey[f.key], func(other *control) bool { return other == f })
}
