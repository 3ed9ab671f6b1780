//go:build !otherunix

package ports

import (
	"io"
	"net/netip"
	"syscall"
)

// Guard binds a socket to an address without listening on it. Linux then gives the port
// to nobody who asks for a free one, refuses connections to it, and still lets another
// socket of ours listen on it. bound is the address with its port. If that fails, guard is
// nil and the port is not kept.
func Guard(address string) (guard io.Closer, bound string) {
	addr, err := netip.ParseAddrPort(address)
	if err != nil || !addr.Addr().Is4() {
		return nil, ""
	}
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, ""
	}
	if err = syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err == nil {
		err = syscall.Bind(fd, &syscall.SockaddrInet4{Port: int(addr.Port()), Addr: addr.Addr().As4()})
	}
	var name syscall.Sockaddr
	if err == nil {
		name, err = syscall.Getsockname(fd)
	}
	if err != nil {
		_ = syscall.Close(fd)
		return nil, ""
	}
	return descriptor(fd), netip.AddrPortFrom(addr.Addr(), uint16(name.(*syscall.SockaddrInet4).Port)).String()
}

type descriptor int

func (d descriptor) Close() error { return syscall.Close(int(d)) }
