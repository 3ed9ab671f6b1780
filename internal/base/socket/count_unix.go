//go:build unix

package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// receiver reads from a TCP connection and counts under one lock, so that each byte is either in the socket or counted.
// It keeps the state of a read, which would otherwise be allocated each time.
type receiver struct {
	raw   syscall.RawConn
	try   func(fd uintptr) (done bool)
	count *counter
	p     []byte
	n     int
	err   error
}

func (r *receiver) read(c net.Conn, count *counter, p []byte) (int, error) {
	tcp, isTCP := c.(*net.TCPConn)
	if !isTCP || len(p) == 0 {
		return readAndCount(c.Read, count, p)
	}
	if r.raw == nil {
		raw, err := tcp.SyscallConn()
		if err != nil {
			return 0, err
		}
		*r = receiver{raw: raw, try: r.tryRead, count: count}
	}
	r.p = p
	err := r.raw.Read(r.try)
	r.p = nil
	switch {
	case err != nil:
		return 0, err
	case r.err != nil:
		return 0, &net.OpError{Op: "read", Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError("read", r.err)}
	case r.n == 0:
		return 0, io.EOF
	}
	return r.n, nil
}

// tryRead does not wait. It returns false if nothing has arrived.
func (r *receiver) tryRead(fd uintptr) bool {
	r.count.mu.Lock()
	defer r.count.mu.Unlock()
	for r.err = syscall.EINTR; errors.Is(r.err, syscall.EINTR); {
		r.n, r.err = syscall.Read(int(fd), r.p)
	}
	r.count.read += int64(max(r.n, 0))
	return !errors.Is(r.err, syscall.EAGAIN)
}

// unread returns how many bytes wait in a socket.
func unread(c net.Conn) (n int) {
	control(c, func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), fionread) }) // or it was reset
	return n
}
