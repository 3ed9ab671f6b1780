package faults

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// handler is the type of [Fault.Handle].
type handler = func(*Request) (kmsg.Response, error)

// watchingClient returns a handler whose context also ends when the client hangs up. A connection does not
// notice that by itself, because it reads no further while a request is in progress.
func watchingClient(handle handler, hungUp func() bool) handler {
	if hungUp == nil {
		return handle
	}
	return func(q *Request) (kmsg.Response, error) {
		returned := make(chan struct{})
		defer close(returned)
		parent := q.Context
		q.Context = lazyContext{parent, sync.OnceValue(func() context.Context {
			ctx, cancel := context.WithCancel(parent)
			go cancelAtHangUp(hungUp, cancel, returned)
			return ctx
		})}
		return handle(q)
	}
}

// lazyContext ends with a context that is made when somebody first asks for its end. Most handlers never do.
type lazyContext struct {
	context.Context
	watched func() context.Context
}

func (c lazyContext) Done() <-chan struct{} { return c.watched().Done() }

func (c lazyContext) Err() error { return c.watched().Err() }

// cancelAtHangUp polls until the client has hung up, or the handler has returned. It polls less and less often,
// because a day of virtual time must not take millions of checks.
func cancelAtHangUp(hungUp func() bool, cancel func(), returned <-chan struct{}) {
	const firstPause = 10 * time.Millisecond
	begin := time.Now()
	for !hungUp() {
		select {
		case <-time.After(max(firstPause, time.Since(begin)/100)):
		case <-returned:
			return
		}
	}
	cancel()
}
