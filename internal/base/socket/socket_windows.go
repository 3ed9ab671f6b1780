package socket

import (
	"io"
	"net"
	"unsafe"

	"golang.org/x/sys/windows"
)

// receiver cannot read and count in one step on Windows.
type receiver struct{}

func (receiver) read(c net.Conn, count *counter, p []byte) (int, error) {
	return readAndCount(c.Read, count, p)
}

// readArrived reads what a connection has received, without waiting for more.
func readArrived(c net.Conn, p []byte) (int, error) {
	if !readable(c) {
		return 0, io.EOF
	}
	return c.Read(p)
}

func readable(c io.Closer) bool { return unread(c) > 0 }

func congested(net.Conn) bool { return false }

// unread returns how many bytes wait in a socket.
func unread(c io.Closer) int {
	var waiting, size uint32
	control(c, func(fd uintptr) {
		out := (*byte)(unsafe.Pointer(&waiting))
		_ = windows.WSAIoctl(windows.Handle(fd), fionread, nil, 0, out, uint32(unsafe.Sizeof(waiting)), &size, nil, 0) // or it was reset
	})
	return int(waiting)
}

// hungUp is always false on Windows, so only a failed read or write shows a close. WSAPoll could report one as POLLHUP,
// but that has not been tested. docs/reference/AUDIT.md says what the audit misses for producers and consumers.
func hungUp(net.Conn) bool { return false }
