package process

import (
	"slices"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// tcpSocket is a socket of an instance, with its local port.
type tcpSocket struct {
	port    int
	listens bool
}

// Listens reports whether the instance waits for connections on a TCP port.
func (p *Instance) Listens() bool {
	return p.hasSocket(func(s tcpSocket) bool { return s.listens })
}

// ConnectsFrom reports whether the instance has a TCP connection with a local port.
func (p *Instance) ConnectsFrom(port int) bool {
	return p.hasSocket(func(s tcpSocket) bool { return s.port == port })
}

func (p *Instance) hasSocket(matches func(tcpSocket) bool) bool {
	return !notify.Closed(p.done) && slices.ContainsFunc(p.sockets(), matches)
}
