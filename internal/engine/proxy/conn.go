package proxy

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/server/faults"
)

// conn is a client's connection, and its own one to the broker. One goroutine reads requests and passes them to the
// broker, and another reads answers and passes them to the client. Like the broker, they finish one request before the
// next.
type conn struct {
	proxy  *Proxy
	node   *node
	client net.Conn
	socket *socket.Conn // client without TLS
	in     *bufio.Reader
	ctx    context.Context // ends with the client
	cancel context.CancelFunc
	// ofRequests is the context of requests. It ends with the client, and also with up.
	ofRequests  context.Context
	endRequests context.CancelFunc

	up     *upstream
	broken chan struct{} // closed when up has ended
	isHeld atomic.Bool   // set if a fault may hold up the request in progress
	busy   chan struct{} // full while a request is in progress, which may use the following
	// session is the client's authentication with the proxy.
	session  *security.Session
	answered *auditor.Exchange // the last one, if it was a Produce request
	arrived  time.Time         // of the request
	address  string            // of the client
}

func newConn(p *Proxy, n *node, client net.Conn) *conn {
	c := &conn{
		proxy: p, node: n, socket: &socket.Conn{Conn: client}, broken: make(chan struct{}), busy: make(chan struct{}, 1),
		session: security.NewSession(p.users), address: client.RemoteAddr().String(),
	}
	c.client = c.socket
	if p.config.ClientTLS != nil {
		c.client = tls.Server(c.socket, p.config.ClientTLS)
	}
	c.in = bufio.NewReader(c.client)
	c.ctx, c.cancel = context.WithCancel(socket.WithPeer(p.ctx, client))
	c.ofRequests, c.endRequests = context.WithCancel(c.ctx)
	return c
}

func (c *conn) close() {
	c.cancel()
	_ = c.client.Close()
}

// finish ends the connection behind the answer in progress, as the broker has ended its own: if it refuses a client, it
// says why before it hangs up.
func (c *conn) finish(err error) {
	if l := c.proxy.leaders; l != nil && c.ctx.Err() == nil { // Otherwise the proxy has closed the connection.
		l.noteHangUp(c.node.id)
	}
	if socket.Is(err, syscall.ECONNRESET) {
		c.resetLater()
	}
	c.socket.Seal()
	close(c.broken)
	c.endRequests()
}

// resetLater lets the connection end with a reset, as that to a dead broker. Without one, some clients believe that
// their settings are wrong, and do not try again.
func (c *conn) resetLater() { c.socket.ResetOnClose() }

func (c *conn) serve() {
	p := c.proxy
	var err error
	defer func() {
		c.close()
		c.observeEnd(errors.Is(err, io.EOF))
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.conns, c)
		p.leaders.hurry() // the broker may have died
	}()
	p.mu.Lock()
	address := c.node.address
	p.mu.Unlock()
	c.up, err = p.dial(c.ctx, address, c.finish)
	if err != nil {
		p.config.Logger.Log(c.ctx, level(err), "proxy: a broker cannot be reached", "broker", c.node.id, "error", err)
		c.resetLater()
		return
	}
	defer c.up.Close()
	defer context.AfterFunc(c.ctx, func() { _ = c.up.Close() })()
	err = c.read()
	c.cancel()
	c.busy <- struct{}{}
	if socket.Is(err, syscall.ECONNRESET) {
		c.retract()
	}
}

// read reads requests until the client has gone. It notices that also while the broker works on
// one, and then the connection to the broker is closed, which gets all that the client has sent.
func (c *conn) read() error {
	for {
		frame, err := wire.ReadFrame(c.in, wire.Limits{MaxBytes: maxFrame})
		if err != nil {
			return err
		}
		arrived := time.Now()
		c.busy <- struct{}{}
		c.arrived = arrived
		c.answered = nil
		c.isHeld.Store(false)
		switch {
		case c.ctx.Err() != nil:
			c.observeDropped(frame)
			c.respond(nil, nil)
			return c.ctx.Err()
		case c.up.isBare && !isKnown(frame):
			c.passToken(frame)
		case c.session.Pending() || (c.proxy.stage.Faults.Any() && isKnown(frame)):
			written := make(chan struct{})
			c.up.written = sync.OnceFunc(func() { close(written) })
			c.proxy.tasks.Go(func() {
				finished := make(chan struct{})
				defer close(finished)
				answer, err := c.answer(frame, finished)
				c.up.written()
				c.respond(answer, err)
			})
			<-written
		default:
			c.pass(frame)
		}
	}
}

// respond ends a request with an answer, which is empty if there is none. An error ends the
// connection, after the answer.
func (c *conn) respond(answer []byte, err error) {
	if len(answer) > 0 {
		_, writing := c.client.Write(answer)
		if writing != nil {
			c.retract()
		}
		err = errors.Join(err, writing)
	}
	if err != nil {
		c.proxy.config.Logger.Log(c.ctx, level(err), "proxy: a connection ends", "client", c.address, "broker", c.node.id, "reason", err)
		c.close()
	}
	<-c.busy
}

// level is how important an error of a connection is.
func level(err error) slog.Level {
	if errors.Is(err, ErrRefused) {
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// maxFrame is the size of the largest request, as a broker's by default
// (socket.request.max.bytes).
const maxFrame = 100 << 20

// answer returns the frame of the answer to a request that a fault may apply to, or that belongs to
// the client's authentication. As in a broker, a panic in a fault's function ends only the connection.
func (c *conn) answer(frame []byte, finished <-chan struct{}) (_ []byte, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			c.proxy.config.Logger.Error("a request failed", "panic", cause, slog.String("stack", string(debug.Stack())))
			err = fmt.Errorf("proxy: panic: %v", cause)
		}
	}()
	if c.session.Raw() {
		return c.answerToken(frame)
	}
	h, body, err := parseHeader(frame)
	if err != nil {
		return nil, err
	}
	q, err := wire.Decode(h, body)
	if err != nil {
		return nil, err
	}
	c.proxy.leaders.greet(h, body)
	c.proxy.leaders.expect(c.ctx, c.node.id, q)
	x := auditor.Exchange{ClientID: string(h.ClientID), Request: q}
	var own kmsg.Response // the broker's answer
	resp, cut, err := c.proxy.stage.Faults.Run(&faults.Request{Context: c.ofRequests, Broker: c.node.id, ClientID: x.ClientID, Body: q}, &faults.Server{
		Work: func(q kmsg.Request) (resp kmsg.Response, err error) {
			var appends []auditor.Append
			own, appends, err = c.work(q, x.ClientID, h.CorrelationID)
			x.Appends = append(x.Appends, appends...)
			if err != nil && notify.Closed(c.broken) {
				err = fmt.Errorf("%w: %w", faults.ErrClosed, err)
			}
			return own, err
		},
		Topics:   c.proxy.topic,
		Wait:     c.wait,
		HungUp:   c.socket.HungUp,
		Held:     func(held time.Duration, closed bool) { c.observeHeld(x, held, closed) },
		Holding:  c.hold,
		Finished: finished,
		Fetched:  func(q *kmsg.FetchRequest) []kmsg.FetchRequestTopic { return q.Topics },
		Untold:   func(int32, []kmsg.FetchResponseTopic) {}, // there are no sessions
	})
	x.Forged = resp != own
	if err == nil && !cut {
		x.Response = resp
	}
	c.observe(x)
	if err != nil || resp == nil {
		return nil, err
	}
	out, err := wire.AppendResponse(nil, h.CorrelationID, resp)
	if cut && err == nil {
		return out[:len(out)/2], faults.ErrClosed
	}
	return out, cmp.Or(err, c.session.Failure())
}

// work lets the broker carry out a request, unless it belongs to the client's authentication with the proxy.
func (c *conn) work(q kmsg.Request, clientID string, correlationID int32) (resp kmsg.Response, appends []auditor.Append, err error) {
	resp, err = c.session.Answer(q)
	if err != nil || resp != nil {
		return resp, nil, err
	}
	arrived := time.Now()
	resp, err = c.up.ask(q, clientID, correlationID)
	if err != nil {
		return nil, nil, err
	}
	if p, is := q.(*kmsg.ProduceRequest); is {
		appends = c.produced(clientID, arrived, p, resp)
	}
	if resp == nil {
		return nil, appends, nil
	}
	return resp, appends, c.proxy.redirect(resp)
}

// pass lets a request through, and then its answer. Only the audit, the statistics and changed
// addresses need to know what is in them.
func (c *conn) pass(frame []byte) {
	arrived := time.Now()
	h, body, err := parseHeader(frame)
	if errors.Is(err, wire.ErrUnknownRequest) {
		c.up.send(frame, true, c.respond)
		return
	}
	x := auditor.Exchange{ClientID: string(h.ClientID)}
	c.proxy.leaders.greet(h, body)
	if err == nil && (kmsg.Key(h.Key) == kmsg.Produce || c.proxy.leaders.watches(h.Key)) {
		x.Request, err = wire.Decode(h, body)
	}
	if err != nil {
		c.respond(nil, err)
		return
	}
	c.proxy.leaders.expect(c.ctx, c.node.id, x.Request)
	c.up.send(frame, hasAnswer(x.Request), func(answer []byte, err error) {
		if err == nil {
			answer, err = c.passBack(h, &x, arrived, answer)
		}
		if x.Request != nil {
			c.observe(x)
		}
		c.respond(answer, err)
	})
}

// passBack returns what the client gets for an answer, which is empty if there is none.
func (c *conn) passBack(h wire.Header, x *auditor.Exchange, arrived time.Time, answer []byte) ([]byte, error) {
	hasVersions := kmsg.Key(h.Key) == kmsg.ApiVersions
	q := x.Request
	if q == nil && !hasVersions && !mayName(h.Key) {
		return answer, nil
	}
	if q == nil {
		q = kmsg.RequestForKey(h.Key)
		q.SetVersion(h.Version)
	}
	if len(answer) > 0 {
		var err error
		x.Response, err = parse(q, answer)
		if err != nil && hasVersions {
			return answer, nil // The client may understand it.
		}
		if err != nil {
			return nil, err
		}
	}
	if p, is := q.(*kmsg.ProduceRequest); is {
		x.Appends = c.produced(x.ClientID, arrived, p, x.Response)
	}
	if !hasVersions && len(brokersIn(x.Response)) == 0 {
		return answer, nil
	}
	if err := c.proxy.redirect(x.Response); err != nil {
		return nil, err
	}
	return wire.AppendResponse(nil, h.CorrelationID, x.Response)
}

func (c *conn) hold() {
	c.isHeld.Store(true)
	c.socket.Progress.Signal()
}

// awaitPassed waits until the broker has got the first bytes of the client, unless a fault holds them up.
func (c *conn) awaitPassed(ctx context.Context, bytes int64) {
	for {
		progress := c.socket.Progress.Next()
		if c.socket.Consumed() >= bytes || c.isHeld.Load() {
			return
		}
		select {
		case <-progress:
		case <-c.ctx.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

func (c *conn) wait(d time.Duration, removed <-chan struct{}, _ bool) error {
	var over <-chan time.Time // never, for UntilRemoved
	if d != faults.UntilRemoved {
		over = time.After(d)
	}
	select {
	case <-over:
	case <-removed:
	case <-c.broken:
		return *c.up.ended.Load()
	case <-c.ctx.Done():
		return context.Cause(c.ctx)
	}
	return nil
}

// isKnown reports whether a frame begins with the header of a request that the proxy can decode.
// No token of PLAIN, SCRAM, OAUTHBEARER or GSSAPI does.
func isKnown(frame []byte) bool {
	h, _, err := wire.ParseHeader(frame)
	return err == nil && h.Version >= 0 && h.Version <= kmsg.RequestForKey(h.Key).MaxVersion()
}

func parseHeader(frame []byte) (wire.Header, []byte, error) {
	h, body, err := wire.ParseHeader(frame)
	if err == nil && kmsg.Key(h.Key) == kmsg.Fetch {
		endSession(h.Version, body)
	}
	return h, body, err
}

// endSession changes a Fetch request that would begin a session (KIP-227) into one that does
// not. Without sessions, each request and answer says all that faults must know.
func endSession(version int16, body []byte) {
	const sessions, noReplica = 7, 15 // the first versions with a session, and without a replica id
	at := 4 + 4 + 4 + 4 + 1 + 4       // behind replica, wait, bytes, bytes, isolation and session
	if version >= noReplica {
		at -= 4
	}
	if version >= sessions && len(body) >= at+4 && binary.BigEndian.Uint32(body[at:]) == 0 {
		binary.BigEndian.PutUint32(body[at:], math.MaxUint32) // FetchMetadata.FINAL_EPOCH
	}
}
