package server

import (
	"context"
	"errors"
	"os"
	"time"
)

// A request that waits, such as a Fetch, must end when its client hangs up. Only a read shows that, and the connection's own
// goroutine is in the handler, so a second one has to read. Most requests never wait, and are spared its cost.

// waitingContext is the context of a request. It lets the connection know when the request begins to wait: every wait of a
// handler ends with its context, and so begins with a call of Done.
type waitingContext struct {
	context.Context
	c *conn
}

// Done calls [conn.beginWait], and returns a channel that is closed when the connection or the broker ends.
func (x waitingContext) Done() <-chan struct{} {
	x.c.beginWait()
	return x.Context.Done()
}

// beginWait notes that the request in progress waits, and starts a watcher unless there is one.
func (c *conn) beginWait() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitsFrom.IsZero() {
		c.waitsFrom = time.Now()
	}
	if c.intake.phase == handling {
		c.holdLocked()
	}
	if c.watcher == nil && c.in.Buffered() < c.in.Size() {
		c.watcher = c.startWatcher()
	}
}

// watcher is a goroutine that waits for one more byte, and cancels the connection's context if the client hangs up instead.
// It owns conn.in until [conn.unwatch] returns.
type watcher struct {
	// readsAhead is set if the next request had come before the watcher began. Then no further byte may come to end it.
	readsAhead bool
	// ended is closed when err has the result of the read.
	ended chan struct{}
	err   error
}

func (c *conn) startWatcher() *watcher {
	buffered := c.in.Buffered()
	w := &watcher{readsAhead: buffered > 0, ended: make(chan struct{})}
	_ = c.net.SetReadDeadline(time.Time{})
	c.server.Spawn(func() {
		defer close(w.ended)
		_, w.err = c.in.Peek(buffered + 1) // The data stays in the buffer.
		if w.err == nil {
			c.mu.Lock()
			c.unread = true
			c.mu.Unlock()
		} else if !errors.Is(w.err, os.ErrDeadlineExceeded) {
			c.cancel()
		}
	})
	return w
}

// unwatch returns when the watcher has ended and the connection can be read again, usually
// because the next request has come. The error says that none came in time.
func (c *conn) unwatch() error {
	c.mu.Lock()
	w := c.watcher
	c.mu.Unlock()
	if w == nil {
		return nil
	}
	if w.readsAhead {
		_ = c.net.SetReadDeadline(time.Unix(1, 0))
	} else {
		_ = c.net.SetReadDeadline(deadline(c.server.Settings.ConnectionsMaxIdleMs))
	}
	<-w.ended
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watcher = nil
	if w.readsAhead {
		return nil // The next read returns other errors.
	}
	return w.err
}
