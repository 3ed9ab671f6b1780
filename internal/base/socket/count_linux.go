package socket

import (
	"net"

	"golang.org/x/sys/unix"
)

// fionread is FIONREAD, which asks how many bytes a socket has received.
const fionread = unix.SIOCINQ

func acknowledge(c net.Conn) {
	control(c, func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_QUICKACK, 1) }) // or it is not TCP
}
