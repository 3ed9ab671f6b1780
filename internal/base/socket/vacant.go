package socket

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"
)

// probeLimit is how long a connection within this machine may take. Only a firewall makes it last so long.
const probeLimit = time.Second

// Listen listens on a TCP address if that is [Vacant].
func Listen(address string) (net.Listener, error) {
	if err := Vacant(address); err != nil {
		return nil, err
	}
	return net.Listen("tcp", address)
}

// Vacant returns EADDRINUSE if clients of a local address could reach a server that is there already.
//
// Binding does not show that. macOS and Windows let a listener on 127.0.0.1 stand beside one on all interfaces, such
// as Docker's, which gets the connections while ours is down. And on every system, localhost may lead to ::1.
func Vacant(address string) error {
	if strings.HasSuffix(address, ":0") {
		return nil
	}
	at, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil //nolint:nilerr // Listening reports it.
	}
	for _, ip := range reachedAt(at.IP) {
		other := net.TCPAddr{IP: ip, Port: at.Port}
		if conn, err := net.DialTimeout("tcp", other.String(), probeLimit); err == nil {
			_ = conn.Close() // nothing was sent
			return errTaken(address, other.String())
		}
	}
	return nil
}

// errTaken returns the system's own error if the system refuses the address too.
func errTaken(address, other string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	_ = l.Close() // it has accepted nothing
	return fmt.Errorf("listen tcp %s: another server is at %s: %w", address, other, syscall.EADDRINUSE)
}

// reachedAt returns the addresses of this machine at which clients look for a listener.
func reachedAt(ip net.IP) []net.IP {
	localhost := []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}
	if ip == nil || ip.IsUnspecified() || ip.Equal(localhost[0]) {
		return localhost
	}
	own, _ := net.InterfaceAddrs() // without them, only binding decides
	isOwn := slices.ContainsFunc(own, func(a net.Addr) bool {
		network, is := a.(*net.IPNet)
		return is && network.IP.Equal(ip)
	})
	if isOwn {
		return []net.IP{ip}
	}
	return nil
}
