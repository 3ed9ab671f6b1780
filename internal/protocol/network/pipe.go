package network

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// pipeBacklog is the number of connections that may wait to be accepted.
const pipeBacklog = 128

// The first ports of listeners on port 0, and of clients.
const (
	firstListenPort = 10000
	firstClientPort = 32768
)

// A client that redials without a backoff would stop virtual time. So after spinRefusals refused connections at one
// instant, each further refusal takes spinPause. Earlier ones must take no time, because sarama holds a mutex while it dials.
const (
	spinRefusals = 10_000
	spinPause    = 10 * time.Millisecond
)

// Pipes is a network in memory. Its connections have deadlines, and a bounded buffer each
// way, as sockets have. They work inside a testing/synctest bubble. All names mean the same
// host: only the port of an address matters.
type Pipes struct {
	mu        sync.Mutex
	listeners map[int]*pipeListener
	nextPort  int
	nextLocal int
	// refusals counts the refused connections that have followed each other without a gap. The last ends at refusalEnd.
	refusals   int
	refusalEnd time.Time
}

// NewPipes returns the network of one cluster.
func NewPipes() *Pipes {
	return &Pipes{listeners: map[int]*pipeListener{}, nextPort: firstListenPort, nextLocal: firstClientPort}
}

// InBubble reports whether this goroutine is in a testing/synctest bubble, where time
// stands still while a goroutine waits for a socket. Only the clock of a bubble has
// no monotonic reading.
func InBubble() bool {
	now := time.Now()
	return now == now.Round(0) //nolint:staticcheck // Round removes that reading, and Equal ignores it
}

// Listen listens on a host:port; port 0 picks a free one. Errors wrap
// syscall.EADDRINUSE when the port is taken.
func (p *Pipes) Listen(address string) (net.Listener, error) {
	host, port, err := splitPipeAddress(address)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if port == 0 {
		for p.listeners[p.nextPort] != nil {
			p.nextPort++
		}
		port = p.nextPort
		p.nextPort++
	}
	addr := pipeAddr(net.JoinHostPort(host, strconv.Itoa(port)))
	if p.listeners[port] != nil {
		return nil, &net.OpError{Op: "listen", Net: addr.Network(), Addr: addr, Err: syscall.EADDRINUSE}
	}
	l := &pipeListener{
		network: p,
		addr:    addr,
		port:    port,
		queue:   make(chan *pipeConn, pipeBacklog),
		closed:  make(chan struct{}),

		interrupted: make(chan struct{}, 1),
	}
	p.listeners[port] = l
	return l, nil
}

// Dial connects to a listener. It waits while too many connections wait to be accepted.
// Errors wrap ctx's, or syscall.ECONNREFUSED if nobody listens.
func (p *Pipes) Dial(ctx context.Context, address string) (net.Conn, error) {
	_, port, err := splitPipeAddress(address)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	l := p.listeners[port]
	local := pipeAddr(net.JoinHostPort("127.0.0.1", strconv.Itoa(p.nextLocal)))
	if l != nil {
		p.nextLocal++
	}
	p.mu.Unlock()
	refused := &net.OpError{Op: "dial", Net: local.Network(), Source: local, Addr: pipeAddr(address), Err: syscall.ECONNREFUSED}
	if l == nil {
		notify.Sleep(ctx, p.countRefusal())
		return nil, refused
	}
	client, server := newPipe(local, l.addr)
	select {
	case l.queue <- server:
	case <-l.closed:
		return nil, refused
	case <-ctx.Done():
		return nil, &net.OpError{Op: "dial", Net: local.Network(), Source: local, Addr: pipeAddr(address), Err: ctx.Err()}
	}
	select {
	case <-l.closed:
		// Close may have emptied the queue before this connection was added.
		server.reset()
		return nil, refused
	default:
		return client, nil
	}
}

// countRefusal returns how long the refusal of a connection takes.
func (p *Pipes) countRefusal() (pause time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if now.After(p.refusalEnd) {
		p.refusals = 0
	}
	p.refusals++
	if p.refusals > spinRefusals {
		pause = spinPause
	}
	p.refusalEnd = now.Add(pause)
	return pause
}

func splitPipeAddress(address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, fmt.Errorf("minikafka: %w", err)
	}
	port, err = strconv.Atoi(text)
	if err != nil || port < 0 {
		return "", 0, fmt.Errorf("minikafka: address %s: the port is not a number", address)
	}
	return host, port, nil
}

type pipeAddr string

func (pipeAddr) Network() string  { return "pipe" }
func (a pipeAddr) String() string { return string(a) }

type pipeListener struct {
	network *Pipes
	addr    pipeAddr
	port    int
	queue   chan *pipeConn
	once    sync.Once
	closed  chan struct{}

	interrupted chan struct{}
}

func (l *pipeListener) Addr() net.Addr { return l.addr }

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.queue:
		return c, nil
	case <-l.interrupted:
		return nil, os.ErrDeadlineExceeded
	case <-l.closed:
		return nil, &net.OpError{Op: "accept", Net: l.addr.Network(), Addr: l.addr, Err: net.ErrClosed}
	}
}

// The next three methods let package socket wait until the queue has been accepted.

func (l *pipeListener) IsEmpty() bool { return len(l.queue) == 0 }

func (l *pipeListener) Interrupt() {
	select {
	case l.interrupted <- struct{}{}:
	default:
	}
}

func (*pipeListener) Resume() {}

// Close stops listening, and resets connections that were not accepted.
func (l *pipeListener) Close() error {
	l.once.Do(func() {
		l.network.mu.Lock()
		delete(l.network.listeners, l.port)
		l.network.mu.Unlock()
		close(l.closed)
		for {
			select {
			case c := <-l.queue:
				c.reset()
			default:
				return
			}
		}
	})
	return nil
}
