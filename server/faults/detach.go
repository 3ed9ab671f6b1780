package faults

import (
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// detached runs a [Fault.Handle] on a goroutine that its broker does not wait for, so that
// the function can crash or restart this broker.
type detached struct {
	context.Context // of the request
	server          *Server

	mu    sync.Mutex     // guards left
	left  bool           // the broker has ended, or the function has returned
	calls sync.WaitGroup // from the function into the broker
}

// enter reports whether the function may still use the broker. If so, the caller must call
// calls.Done.
func (d *detached) enter() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.left {
		d.calls.Add(1)
	}
	return !d.left
}

// leave waits for the calls in progress, and refuses later ones.
func (d *detached) leave() {
	d.mu.Lock()
	d.left = true
	d.mu.Unlock()
	d.calls.Wait()
}

// Done implements [context.Context]. The request's own Done may start a goroutine of the broker.
func (d *detached) Done() <-chan struct{} {
	if !d.enter() {
		return d.server.Ended
	}
	defer d.calls.Done()
	return d.Context.Done()
}

func (d *detached) work(q kmsg.Request) (kmsg.Response, error) {
	if !d.enter() {
		return nil, ErrClosed
	}
	defer d.calls.Done()
	return d.server.Work(q)
}

// detach returns the result of handle, or fails when the broker ends.
func detach(q *Request, handle func(*Request) (kmsg.Response, error)) (kmsg.Response, error) {
	if q.server.Ended == nil {
		return handle(q)
	}
	d, server := &detached{Context: q.Context, server: q.server}, *q.server
	defer d.leave()
	q.Context, q.server, server.Work = d, &server, d.work
	var answer kmsg.Response
	err := errors.New("the fault's Handle has ended its goroutine")
	returned := make(chan any, 1) // what it panicked with
	go func() {
		defer func() { returned <- recover() }()
		answer, err = handle(q)
	}()
	select {
	case cause := <-returned:
		if cause != nil {
			panic(cause) // ends only the connection
		}
		return answer, err
	case <-server.Ended:
		return nil, ErrClosed
	}
}
