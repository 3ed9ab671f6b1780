package socket

import (
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// Hold returns a listener that accepts no connection until open is closed. The port is taken meanwhile, and clients
// wait in the listener's backlog.
func Hold(l net.Listener, open <-chan struct{}) net.Listener {
	held := &heldListener{Listener: l, open: open, closed: make(chan struct{})}
	switch l := l.(type) {
	case *net.TCPListener:
		held.backlog = tcpBacklog{l}
	case backlog:
		held.backlog = l
	}
	return held
}

type heldListener struct {
	net.Listener
	open    <-chan struct{}
	closed  chan struct{}
	closing sync.Once
	// backlog is nil for an unknown kind of listener.
	backlog backlog
	// asking is signalled before each attempt to accept, and so when the previous connection has been dealt with.
	asking notify.Notifier
}

// backlog has the connections that a listener has not accepted yet.
type backlog interface {
	IsEmpty() bool
	// Interrupt makes the current or the next Accept fail with [os.ErrDeadlineExceeded]. Resume must follow that error.
	Interrupt()
	Resume()
}

type tcpBacklog struct{ l *net.TCPListener }

func (b tcpBacklog) IsEmpty() bool { return !readable(b.l) }
func (b tcpBacklog) Interrupt()    { _ = b.l.SetDeadline(time.Unix(1, 0)) } // or it is closed
func (b tcpBacklog) Resume()       { _ = b.l.SetDeadline(time.Time{}) }

func (l *heldListener) Accept() (net.Conn, error) {
	select {
	case <-l.open:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	for {
		l.asking.Signal()
		conn, err := l.Listener.Accept()
		if l.backlog == nil || !errors.Is(err, os.ErrDeadlineExceeded) {
			return conn, err
		}
		l.backlog.Resume()
	}
}

func (l *heldListener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// AwaitAccepted takes a listener of [Hold] from which one goroutine accepts. It waits until that goroutine has dealt with
// the connections that clients have made so far, but no longer than limit.
func AwaitAccepted(listener net.Listener, limit time.Duration) {
	l, isHeld := listener.(*heldListener)
	if !isHeld || !notify.Closed(l.open) {
		return
	}
	if l.backlog == nil {
		AwaitAccepted(l.Listener, limit)
		return
	}
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	await := func(asking <-chan struct{}) bool {
		select {
		case <-asking:
			return true
		case <-l.closed:
		case <-timeout.C:
		}
		return false
	}
	for asking := l.asking.Next(); !l.backlog.IsEmpty(); asking = l.asking.Next() {
		if !await(asking) {
			return
		}
	}
	// The last connection may have left the backlog just now, so the goroutine must ask once more.
	asking := l.asking.Next()
	l.backlog.Interrupt()
	await(asking)
}
