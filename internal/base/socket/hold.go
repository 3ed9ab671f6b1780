package socket

import (
	"net"
	"sync"
)

// Hold returns a listener that accepts no connection until open is closed. The port is taken meanwhile, and clients
// wait in the listener's backlog.
func Hold(l net.Listener, open <-chan struct{}) net.Listener {
	return &heldListener{Listener: l, open: open, closed: make(chan struct{})}
}

type heldListener struct {
	net.Listener
	open    <-chan struct{}
	closed  chan struct{}
	closing sync.Once
}

func (l *heldListener) Accept() (net.Conn, error) {
	select {
	case <-l.open:
		return l.Listener.Accept()
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *heldListener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return l.Listener.Close()
}
