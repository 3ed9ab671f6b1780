package network

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// pipeConn is one end of a connection in memory.
type pipeConn struct {
	local, remote pipeAddr
	in, out       *stream
	abort         atomic.Bool // Close resets the connection
	isServer      bool
}

func newPipe(client, server pipeAddr) (*pipeConn, *pipeConn) {
	up, down := newStream(), newStream()
	return &pipeConn{local: client, remote: server, in: down, out: up},
		&pipeConn{local: server, remote: client, in: up, out: down, isServer: true}
}

func (c *pipeConn) Read(p []byte) (int, error) {
	n, err := c.in.read(p)
	return n, c.wrap("read", err)
}

func (c *pipeConn) Write(p []byte) (int, error) {
	n, err := c.out.write(p)
	return n, c.wrap("write", err)
}

func (c *pipeConn) wrap(op string, err error) error {
	if err == nil || err == io.EOF { //nolint:errorlint // stream does not wrap it, nor does net.Conn
		return err
	}
	if _, ok := errors.AsType[syscall.Errno](err); ok {
		err = os.NewSyscallError(op, err) // as net.TCPConn does: clients retry after those
	}
	return &net.OpError{Op: op, Net: c.local.Network(), Source: c.local, Addr: c.remote, Err: err}
}

// Close closes both directions. The other side can still read what was written, unless
// SetLinger(0) was called or unread bytes were left: then the connection is reset, as with
// TCP. Close returns ECONNRESET if the other side can no longer read all that was written.
func (c *pipeConn) Close() error {
	// A server learns at once that its client has gone, so the audit knows which responses have not arrived.
	unread, already := c.in.closeRead(c.isServer && !c.abort.Load())
	if already {
		return c.wrap("close", net.ErrClosed)
	}
	dropped := (unread || c.abort.Load()) && c.out.reset()
	if c.out.closeWrite() || dropped {
		return c.wrap("close", syscall.ECONNRESET)
	}
	return nil
}

// Unread returns how many bytes the other side has not read, and never will after a reset.
func (c *pipeConn) Unread() int {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return c.out.size + c.out.dropped
}

// Drain returns the bytes that have arrived, without waiting.
func (c *pipeConn) Drain() []byte {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	rest := make([]byte, c.in.size)
	if len(rest) > 0 {
		c.in.take(rest)
	}
	return rest
}

// Arrived returns how many bytes the other side has written.
func (c *pipeConn) Arrived() int64 {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	return c.in.total
}

// HungUp reports whether the other side has closed the connection.
func (c *pipeConn) HungUp() bool {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return c.out.readClosed
}

// CloseWrite ends what the other side reads.
func (c *pipeConn) CloseWrite() error {
	c.out.finish()
	return nil
}

// SetLinger with 0 makes Close reset the connection, as with a net.TCPConn.
func (c *pipeConn) SetLinger(seconds int) error {
	c.abort.Store(seconds == 0)
	return nil
}

// reset breaks the connection, as if this side's process had died.
func (c *pipeConn) reset() {
	c.in.reset()
	c.out.reset()
}

func (c *pipeConn) LocalAddr() net.Addr  { return c.local }
func (c *pipeConn) RemoteAddr() net.Addr { return c.remote }

func (c *pipeConn) SetDeadline(t time.Time) error {
	return cmp.Or(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *pipeConn) SetReadDeadline(t time.Time) error {
	return c.wrap("set", c.in.setDeadline(&c.in.readDeadline, t))
}

func (c *pipeConn) SetWriteDeadline(t time.Time) error {
	return c.wrap("set", c.out.setDeadline(&c.out.writeDeadline, t))
}
