// Package proxy lets clients reach any Kafka cluster through faults of requests, and audits them.
//
// A [Proxy] listens once for each broker of the cluster, and clients of a proxy never learn the
// brokers' own addresses: it replaces them in all answers. Requests and answers that no fault
// applies to pass unread, but for a few that must be known to follow the protocol.
package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// ErrUnreachable is the error if no broker of the cluster answers.
var ErrUnreachable = errors.New("proxy: no broker answers")

// Proxy stands between clients and a cluster. Its faults outlive the brokers' restarts.
type Proxy struct {
	config  cluster.ProxyConfig
	open    <-chan struct{} // see StartHeld
	host    string          // where to listen
	port    int             // of the next listener; 0 for free ones
	stage   *engine.Stage
	batches engine.BatchCounter
	latest  latestBatches
	users   *security.SASL  // nil if clients do not authenticate with the proxy
	leaders *leaders        // nil without an audit
	ctx     context.Context // ends with the proxy
	cancel  context.CancelFunc
	tasks   sync.WaitGroup // listeners and connections
	// answered is the broker that has answered the last request for any.
	answered atomic.Int32

	mu     sync.Mutex // guards the following
	nodes  map[int32]*node
	names  map[[16]byte]string
	ids    map[string][16]byte
	conns  map[*conn]struct{}
	idle   map[string][]*own // connections for the proxy's own requests, by address
	closed bool
}

// node is a broker of the cluster, and its listener.
type node struct {
	id       int32
	listener net.Listener
	address  string // the broker's own, which may change
}

// How long a broker may take to accept a connection, and to answer the proxy's own requests.
const (
	dialWithin   = 10 * time.Second
	answerWithin = 30 * time.Second
)

// Start connects to the cluster, and listens for its clients until Close.
func Start(c cluster.ProxyConfig) (*Proxy, error) { return StartHeld(c, nil) }

// StartHeld is like [Start], but clients wait until open is closed, unless it is nil.
func StartHeld(c cluster.ProxyConfig, open <-chan struct{}) (*Proxy, error) {
	host, port, err := net.SplitHostPort(cmp.Or(c.Listen, "127.0.0.1:0"))
	if err != nil {
		return nil, fmt.Errorf("proxy: address %q is not host:port", c.Listen)
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	p := &Proxy{
		config: c, host: host, nodes: map[int32]*node{}, names: map[[16]byte]string{}, ids: map[string][16]byte{}, conns: map[*conn]struct{}{},
		idle: map[string][]*own{}, open: open,
	}
	p.port, err = strconv.Atoi(port)
	if err != nil {
		return nil, fmt.Errorf("proxy: address %q: the port is not a number", c.Listen)
	}
	if len(c.Users) > 0 {
		p.users, err = security.NewUsers(c.Users)
		if err != nil {
			return nil, err
		}
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.stage = engine.New(nil, keys(), Patience, p.ctx.Done(), c.Logger)
	if !c.NoAudit {
		p.leaders = newLeaders(p)
		p.stage.Ledger = p.leaders.ledger
	}
	errs := []error{ErrUnreachable}
	for _, address := range c.To {
		err = p.Discover(address)
		if err == nil {
			return p, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", address, p.explain(address, err)))
	}
	p.Close()
	return nil, errors.Join(errs...)
}

// keys are all requests that this package can decode.
func keys() []kmsg.Key {
	var all []kmsg.Key
	for key := range int16(kmsg.MaxKey + 1) {
		if kmsg.RequestForKey(key) != nil {
			all = append(all, kmsg.Key(key))
		}
	}
	return all
}

// Discover asks the broker at an address for all others, and listens for the clients of each.
func (p *Proxy) Discover(address string) error {
	ctx, cancel := context.WithTimeout(p.ctx, answerWithin)
	defer cancel()
	seed := func(ctx context.Context, q kmsg.Request) (kmsg.Response, error) { return p.askAt(ctx, address, q) }
	var m *kmsg.MetadataResponse
	var err error
	_ = p.stage.AskUntil(ctx, "the brokers", func() error { // The last error says more than the timeout.
		m, err = engine.AskOnce[*kmsg.MetadataResponse](ctx, seed, &kmsg.MetadataRequest{Version: 1, Topics: []kmsg.MetadataRequestTopic{}})
		if _, hasCode := errors.AsType[*kerr.Error](err); hasCode {
			return err
		}
		return nil // A wrong address fails at once.
	})
	if err != nil {
		return err
	}
	if len(m.Brokers) == 0 {
		return errors.New("it knows no brokers")
	}
	slices.SortFunc(m.Brokers, func(a, b kmsg.MetadataResponseBroker) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return p.redirect(m)
}

// dial connects to a broker. ended is called with the reason when that connection ends.
func (p *Proxy) dial(ctx context.Context, address string, ended func(error)) (*upstream, error) {
	c, err := (&net.Dialer{Timeout: dialWithin}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if p.config.TLS != nil {
		c, err = p.encrypt(ctx, c, address)
		if err != nil {
			return nil, err
		}
	}
	u := &upstream{Conn: c, written: func() {}}
	if p.config.SASL != nil {
		u.login = &login{ctx: p.ctx, mechanism: p.config.SASL, address: address}
	}
	p.tasks.Go(func() { u.receive(ended) })
	return u, nil
}

// locate returns the address at which clients reach a broker, and listens there the first time.
func (p *Proxy) locate(id int32, host string, port int32) (string, int32, error) {
	address := net.JoinHostPort(host, strconv.Itoa(int(port)))
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.nodes[id]
	if n == nil {
		if p.closed {
			return "", 0, net.ErrClosed
		}
		l, err := socket.Listen(net.JoinHostPort(p.host, strconv.Itoa(p.port)))
		if err != nil {
			return "", 0, fmt.Errorf("proxy: broker %d: %w", id, err)
		}
		if p.open != nil {
			l = socket.Hold(l, p.open)
		}
		if p.port > 0 {
			p.port++
		}
		n = &node{id: id, listener: l}
		p.nodes[id] = n
		p.tasks.Go(func() { p.accept(n) })
		if p.leaders != nil {
			p.tasks.Go(func() { p.leaders.follow(p.ctx, id) })
		}
	}
	n.address = address
	own := n.listener.Addr().(*net.TCPAddr)
	if own.IP.IsUnspecified() {
		return "localhost", int32(own.Port), nil
	}
	return own.IP.String(), int32(own.Port), nil
}

func (p *Proxy) accept(n *node) {
	for {
		client, err := socket.Accept(n.listener)
		if err != nil {
			return // closed
		}
		c := newConn(p, n, client)
		p.mu.Lock()
		if p.closed {
			_ = client.Close()
		} else {
			p.conns[c] = struct{}{}
			p.tasks.Go(c.serve)
		}
		p.mu.Unlock()
	}
}

// Bootstrap is Addrs as the value of bootstrap.servers.
func (p *Proxy) Bootstrap() string { return strings.Join(p.Addrs(), ",") }

// Addrs are the addresses for clients, by broker id.
func (p *Proxy) Addrs() []string { return lists.Map(p.IDs(), p.Addr) }

// Stage returns the inner side of the proxy, for [engine.Of].
func (p *Proxy) Stage() *engine.Stage { return p.stage }

// Patience is how long to wait for a cluster, unless the proxy is part of a cluster with its own time limit.
const Patience = 30 * time.Second

// passedWithin limits the wait for a request behind another one, to which the broker does not respond.
const passedWithin = 2 * time.Second

// FinishProducing waits until the requests that have arrived have met their faults, and are passed on. A client with
// acks=0 does not wait for that.
func (p *Proxy) FinishProducing() {
	ctx, cancel := context.WithTimeout(p.ctx, passedWithin)
	defer cancel()
	p.mu.Lock()
	conns := slices.Collect(maps.Keys(p.conns))
	p.mu.Unlock()
	for _, c := range conns {
		c.awaitPassed(ctx, c.socket.Arrived())
	}
}

// CloseClientConnections closes all connections of clients, which can connect again at once.
func (p *Proxy) CloseClientConnections() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		c.close()
	}
}

// Close stops listening, closes all connections, and returns when they have ended.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.closed = true
	for _, idle := range p.idle {
		for _, c := range idle {
			_ = c.Close()
		}
	}
	p.mu.Unlock()
	p.cancel()
	for _, n := range p.nodes {
		_ = n.listener.Close()
	}
	p.CloseClientConnections()
	p.tasks.Wait()
}
