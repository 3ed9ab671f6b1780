package processes

import (
	"context"
	"encoding/binary"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/base/notify"
)

// Link is the way from one node to another.
type Link struct{ From, To int32 }

// Quality is what is wrong with a link.
type Quality struct {
	// Cut breaks all connections that From opens to To, and Held only those on which it copies partitions.
	Cut, Held bool
	// Delay is added to everything that From sends to To, and a random time of up to Jitter.
	Delay, Jitter time.Duration
	// Loss is the share of packets that are lost. TCP sends them again, so they are late.
	Loss float64
}

// late is how long what is sent on a link is on its way.
func (q Quality) late() time.Duration {
	const resent = 200 * time.Millisecond // the shortest time after which Linux sends a packet again
	d := min(q.Delay, durations.Forever)
	if q.Jitter > 0 {
		d += rand.N(min(q.Jitter, durations.Forever))
	}
	if q.Loss > 0 && rand.Float64() < q.Loss {
		d += resent
	}
	return d
}

// Set changes a link. Config.Links must be set. Clients still reach every broker.
func (c *Cluster) Set(l Link, q Quality) error {
	if !c.config.Links {
		return ErrNoLinks
	}
	for _, id := range []int32{l.From, l.To} {
		if _, err := c.node(id); err != nil {
			return err
		}
	}
	c.links.set(l, q)
	return nil
}

// Links are the links that are not good.
func (c *Cluster) Links() map[Link]Quality { return c.links.bad() }

// switchboard passes on what nodes say to each other. Nodes do not know of it: it listens where they advertise. It learns who
// has opened a connection from the client id of the first request, in which every node puts its own id.
type switchboard struct {
	mu        sync.Mutex // guards the following
	quality   map[Link]Quality
	conns     map[*connection]struct{}
	listeners []net.Listener
	closed    bool
}

// connection is one that a node has opened to another.
type connection struct {
	Link
	copies       bool // a follower copies partitions on it
	client, node net.Conn
}

func (c *connection) close() {
	_ = c.client.Close()
	_ = c.node.Close()
}

func (c *connection) broken(q Quality) bool { return q.Cut || q.Held && c.copies }

func newSwitchboard() *switchboard {
	return &switchboard{quality: map[Link]Quality{}, conns: map[*connection]struct{}{}}
}

// listen returns an address from which connections are passed on to a node.
func (s *switchboard) listen(target string, to int32) (string, error) {
	l, err := listenFree()
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	s.listeners = append(s.listeners, l)
	s.mu.Unlock()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return // closed
			}
			go s.pass(conn, target, to)
		}
	}()
	return l.Addr().String(), nil
}

func (s *switchboard) set(l Link, q Quality) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.quality[l] = q; q == (Quality{}) {
		delete(s.quality, l)
	}
	for c := range s.conns {
		if c.Link == l && c.broken(q) {
			c.close()
		}
	}
}

func (s *switchboard) bad() map[Link]Quality {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.quality)
}

func (s *switchboard) of(l Link) Quality {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.quality[l]
}

func (s *switchboard) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, l := range s.listeners {
		_ = l.Close()
	}
	for c := range s.conns {
		c.close()
	}
}

// admit registers a connection, unless its link is broken.
func (s *switchboard) admit(c *connection) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || c.broken(s.quality[c.Link]) {
		return false
	}
	s.conns[c] = struct{}{}
	return true
}

func (s *switchboard) forget(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
}

// pass passes on what is sent in both directions until one end closes.
func (s *switchboard) pass(client net.Conn, target string, to int32) {
	defer client.Close()
	head, id, err := opener(client)
	if err != nil {
		return
	}
	node, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer node.Close()
	c := &connection{Link: Link{nodeOf(id), to}, copies: strings.Contains(id, "-fetcher-"), client: client, node: node}
	if !s.admit(c) {
		return
	}
	defer s.forget(c)
	if _, err := node.Write(head); err != nil {
		return
	}
	ctx, end := context.WithCancel(context.Background())
	go func() { s.relay(ctx, node, client, c.Link); end() }()
	go func() { s.relay(ctx, client, node, Link{c.To, c.From}); end() }()
	<-ctx.Done()
}

// relay passes on what is sent on a link until one end closes, or ctx ends.
func (s *switchboard) relay(ctx context.Context, to io.Writer, from io.Reader, l Link) {
	type packet struct {
		data []byte
		due  time.Time
	}
	sent := make(chan packet, 64)
	go func() {
		defer close(sent)
		for {
			data := make([]byte, 32<<10)
			n, err := from.Read(data)
			select {
			case sent <- packet{data[:n], time.Now().Add(s.of(l).late())}:
			case <-ctx.Done():
				return
			}
			if err != nil {
				return
			}
		}
	}()
	for p := range sent {
		if wait := time.Until(p.due); wait > 0 && !notify.Sleep(ctx, wait) {
			return
		}
		if _, err := to.Write(p.data); err != nil {
			return
		}
	}
}

// identifyWithin is how long a connection may be silent at first.
const identifyWithin = time.Minute

// opener reads the beginning of a connection's first request up to the client id, and returns both. The header is: length, API
// key, version, correlation id, client id.
func opener(conn net.Conn) (head []byte, clientID string, err error) {
	if err := conn.SetReadDeadline(time.Now().Add(identifyWithin)); err != nil {
		return nil, "", err
	}
	const fixed = 4 + 2 + 2 + 4 + 2
	head = make([]byte, fixed)
	if _, err := io.ReadFull(conn, head); err != nil {
		return nil, "", err
	}
	id := make([]byte, max(0, int(int16(binary.BigEndian.Uint16(head[fixed-2:])))))
	if _, err := io.ReadFull(conn, id); err != nil {
		return nil, "", err
	}
	return append(head, id...), string(id), conn.SetReadDeadline(time.Time{})
}

var inClientID = regexp.MustCompile(`^(?:\D*-)?(\d+)\b`)

// nodeOf finds the id of a node in its client id, such as "1", "broker-1-fetcher-0" or "raft-client-1". It is -1 for others.
func nodeOf(clientID string) int32 {
	m := inClientID.FindStringSubmatch(clientID)
	if m == nil {
		return -1
	}
	n, err := strconv.ParseInt(m[1], 10, 32)
	if err != nil {
		return -1
	}
	return int32(n)
}
