package socket

import (
	"io"
	"net"
	"unsafe"

	"golang.org/x/sys/windows"
)

// fionread is FIONREAD, which asks how many bytes a socket has received.
const fionread = 0x4004667f

// readArrived reads what a connection has received, without waiting for more.
func readArrived(c net.Conn, p []byte) (int, error) {
	if !readable(c) {
		return 0, io.EOF
	}
	return c.Read(p)
}

func readable(c net.Conn) bool {
	var waiting, size uint32
	control(c, func(fd uintptr) {
		out := (*byte)(unsafe.Pointer(&waiting))
		_ = windows.WSAIoctl(windows.Handle(fd), fionread, nil, 0, out, uint32(unsafe.Sizeof(waiting)), &size, nil, 0) // or it was reset
	})
	return waiting > 0
}

// hungUp is always false on Windows, so only a failed read or write shows a close. WSAPoll could report one as POLLHUP,
// but that has not been tested. docs/reference/AUDIT.md says what the audit misses for producers and consumers.
func hungUp(net.Conn) bool { return false }
