// Package socket has the server's end of a client's connection, for the audit: it knows whether the client has hung
// up, and keeps what the client had sent when the connection was closed. It counts what has arrived. It also opens listeners, and compares the errors of sockets.
package socket

import (
	"bytes"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// restKept bounds what is kept of a client that goes on sending.
const restKept = 16 << 20

// Conn is a connection that can still be read after its end.
type Conn struct {
	net.Conn
	// Progress is signalled when [Conn.Consumed] may have grown. The reader may signal other progress.
	Progress notify.Notifier
	count    counter

	deadline sync.Mutex // keeps others from changing the deadline with which Seal interrupts Read
	sealed   atomic.Bool
	closing  atomic.Bool
	close    sync.Mutex // held by Close, so that a second call cannot prevent its reset
	reading  sync.Mutex // held by Read; guards the following
	drained  bool
	rest     bytes.Buffer
	receiver receiver
}

// Read reads from the connection, and after [Conn.Seal] what had arrived until then.
func (c *Conn) Read(p []byte) (int, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	if !c.Sealed() {
		if n, err := c.receive(p); n > 0 || !c.Sealed() {
			return n, err
		}
	}
	if c.drainLocked(); c.rest.Len() == 0 {
		return 0, net.ErrClosed
	}
	return c.rest.Read(p)
}

// Write fails as soon as Close is called.
func (c *Conn) Write(p []byte) (int, error) {
	if c.closing.Load() {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(p)
}

// SetReadDeadline does nothing after [Conn.Seal].
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.deadline.Lock()
	defer c.deadline.Unlock()
	if c.Sealed() {
		return nil
	}
	return c.Conn.SetReadDeadline(t)
}

// SetDeadline sets both deadlines.
func (c *Conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t) // it fails if the other does
	return c.SetWriteDeadline(t)
}

// Sealed reports whether Seal or Close was called.
func (c *Conn) Sealed() bool { return c.sealed.Load() }

// Seal ends the receiving. It reports whether this call has found data that was not read.
func (c *Conn) Seal() (unread bool) {
	c.deadline.Lock()
	first := !c.sealed.Swap(true)
	if first {
		_ = c.Conn.SetReadDeadline(time.Unix(1, 0)) // or it is closed
	}
	c.deadline.Unlock()
	c.reading.Lock()
	defer c.reading.Unlock()
	c.drainLocked()
	return first && c.rest.Len() > 0
}

func (c *Conn) drainLocked() {
	if c.drained {
		return
	}
	c.drained = true
	c.deadline.Lock()
	_ = c.Conn.SetReadDeadline(time.Time{}) // on Windows, the deadline of Seal would stop the reading
	c.deadline.Unlock()
	if p, ok := c.Conn.(pipe); ok {
		c.rest.Write(p.Drain())
	} else {
		_, _ = io.CopyN(&c.rest, arrived{c.Conn}, restKept) // it ends with an error
	}
}

// arrived reads what a connection has received, and then ends.
type arrived struct{ conn net.Conn }

func (a arrived) Read(p []byte) (int, error) { return readArrived(a.conn, p) }

// control calls fn with the descriptor of a connection or a listener, unless it has none.
func control(c io.Closer, fn func(fd uintptr)) {
	if s, ok := c.(syscall.Conn); ok {
		if raw, err := s.SyscallConn(); err == nil {
			_ = raw.Control(fn) // or it is closed
		}
	}
}

// ResetOnClose makes Close reset the connection.
func (c *Conn) ResetOnClose() {
	if l, ok := c.Conn.(interface{ SetLinger(seconds int) error }); ok {
		_ = l.SetLinger(0) // or it is closed
	}
}

// Close closes the connection. Unread data resets it, as with any socket, unless it was sealed before.
func (c *Conn) Close() error {
	c.close.Lock()
	defer c.close.Unlock()
	if c.closing.Store(true); c.Seal() {
		c.ResetOnClose()
	}
	return c.Conn.Close()
}

// HungUp reports whether the client has closed the connection, even if there is still something to read.
func (c *Conn) HungUp() bool {
	if p, ok := c.Conn.(pipe); ok {
		return p.HungUp()
	}
	return hungUp(c.Conn)
}

// Readable reports whether a TCP connection has received something that was not read yet.
func (c *Conn) Readable() bool { return readable(c.Conn) }

// pipe is a connection in memory.
type pipe interface {
	Drain() []byte
	HungUp() bool
	Arrived() int64
	Unread() int
}
