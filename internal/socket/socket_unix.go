//go:build unix

package socket

import (
	"errors"
	"io"
	"net"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// control calls fn with the descriptor of a connection, unless it has none.
func control(c net.Conn, fn func(fd uintptr)) {
	if s, ok := c.(syscall.Conn); ok {
		if raw, err := s.SyscallConn(); err == nil {
			_ = raw.Control(fn) // or it is closed
		}
	}
}

// arrived reads what a connection has received, without waiting for more.
func arrived(c net.Conn) io.Reader { return nonblocking{c} }

type nonblocking struct{ conn net.Conn }

func (r nonblocking) Read(p []byte) (n int, _ error) {
	control(r.conn, func(fd uintptr) { n, _ = unix.Read(int(fd), p) })
	if n <= 0 {
		return 0, io.EOF
	}
	return n, nil
}

func hungUp(c net.Conn) bool {
	ask := []unix.PollFd{{Events: unix.POLLIN}}
	if runtime.GOOS == "linux" {
		ask[0].Events = 0x2000 // POLLRDHUP; macOS says POLLHUP
	}
	control(c, func(fd uintptr) {
		ask[0].Fd = int32(fd)
		for err := error(unix.EINTR); errors.Is(err, unix.EINTR); {
			_, err = unix.Poll(ask, 0)
		}
	})
	return ask[0].Revents&^unix.POLLIN != 0
}
