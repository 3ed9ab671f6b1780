//go:build unix

package socket

import (
	"errors"
	"io"
	"net"
	"runtime"

	"golang.org/x/sys/unix"
)

// readArrived reads what a connection has received, without waiting for more.
func readArrived(c net.Conn, p []byte) (n int, _ error) {
	control(c, func(fd uintptr) { n, _ = unix.Read(int(fd), p) })
	if n <= 0 {
		return 0, io.EOF
	}
	return n, nil
}

func readable(c io.Closer) bool { return poll(c, unix.POLLIN)&unix.POLLIN != 0 }

func congested(c net.Conn) bool {
	_, isTCP := c.(*net.TCPConn)
	return isTCP && poll(c, unix.POLLOUT) == 0
}

func hungUp(c net.Conn) bool {
	events := int16(unix.POLLIN)
	if runtime.GOOS == "linux" {
		events = 0x2000 // POLLRDHUP; macOS says POLLHUP
	}
	return poll(c, events)&^unix.POLLIN != 0
}

// poll returns the events that have happened to a connection, without waiting.
func poll(c io.Closer, events int16) int16 {
	ask := []unix.PollFd{{Events: events}}
	control(c, func(fd uintptr) {
		ask[0].Fd = int32(fd)
		for err := error(unix.EINTR); errors.Is(err, unix.EINTR); {
			_, err = unix.Poll(ask, 0)
		}
	})
	return ask[0].Revents
}
