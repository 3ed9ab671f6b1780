package network

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/ports"
	"github.com/minikafka/minikafka/internal/base/socket"
)

// portAttempts is how many free ports Listen tries to guard, before it takes one without a guard.
const portAttempts = 100

// TCP is the ordinary network. It keeps the ports of stopped brokers for their restart.
type TCP struct {
	// guard keeps the port of an address, and picks one for port 0. It returns nil if it cannot.
	guard func(address string) (guard io.Closer, bound string)

	mu     sync.Mutex
	guards map[string]io.Closer // by host:port
	ports  map[string]bool      // on which this cluster has listened
}

// NewTCP returns the network of one cluster.
func NewTCP() *TCP {
	return &TCP{guard: ports.Guard, guards: map[string]io.Closer{}, ports: map[string]bool{}}
}

// Listen listens on an address; port 0 picks a free one. It fails if clients of that address could reach another server.
func (n *TCP) Listen(address string) (net.Listener, error) {
	n.mu.Lock()
	isOwn := n.ports[portOf(address)]
	n.mu.Unlock()
	if !isOwn {
		if err := socket.Vacant(address); err != nil {
			return nil, err
		}
	}
	l, err := n.listen(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports[portOf(l.Addr().String())] = true
	return l, nil
}

func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

func (n *TCP) listen(address string) (net.Listener, error) {
	n.mu.Lock()
	guarded := n.guards[address] != nil
	n.mu.Unlock()
	if guarded {
		return listenAgain(address)
	}
	attempts := 1
	if strings.HasSuffix(address, ":0") {
		attempts = portAttempts
	}
	for range attempts {
		if l := n.listenGuarded(address); l != nil {
			return l, nil
		}
	}
	return listenTCP(address)
}

// listenGuarded returns nil if it cannot both guard the port and listen on it.
func (n *TCP) listenGuarded(address string) net.Listener {
	// Guard first: no other socket can be bound while one listens.
	guard, bound := n.guard(address)
	if guard == nil {
		return nil
	}
	l, err := listenTCP(bound)
	if err != nil {
		_ = guard.Close()
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.guards[bound] = guard
	return l
}

// listenTCP listens as Kafka does: without Multipath TCP, and with the system's times for
// keep-alives. Go's defaults make each connection more expensive.
func listenTCP(address string) (net.Listener, error) {
	c := net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: -1, Interval: -1, Count: -1}}
	c.SetMultipathTCP(false)
	return c.Listen(context.Background(), "tcp", address)
}

// listenAgain listens on an address on which a stopped broker has listened. If this process
// is starting another one at the moment, that one has a copy of the old listener until it
// executes its program.
func listenAgain(address string) (net.Listener, error) {
	begin := time.Now()
	for {
		l, err := listenTCP(address)
		if !socket.Is(err, syscall.EADDRINUSE) || time.Since(begin) > time.Second {
			return l, err
		}
		time.Sleep(time.Millisecond) //nolint:forbidigo // The loop ends within a second.
	}
}

// Dial connects to an address.
func (n *TCP) Dial(ctx context.Context, address string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "tcp", address)
}

// Close frees the ports. A nil TCP is allowed.
func (n *TCP) Close() {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, g := range n.guards {
		_ = g.Close()
	}
	clear(n.guards)
	clear(n.ports)
}
