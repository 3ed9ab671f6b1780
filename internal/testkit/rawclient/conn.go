// Package rawclient sends Kafka requests over a plain connection, for tests of brokers. Unlike a client
// library it uses the version that the caller sets, and never retries, hides or corrects anything.
package rawclient

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/socket"
)

// Errors of a connection.
var (
	// ErrClosed means that the broker closed the connection instead of responding.
	ErrClosed = errors.New("rawclient: the broker closed the connection")
	// ErrTimeout means that the broker neither responded nor closed the connection in time.
	ErrTimeout = errors.New("rawclient: no response in time")
)

// maxFrame is the largest response that is read.
const maxFrame = 256 << 20

// apiVersionsKey is the only API whose response header has version 0 in all versions, so that a client can read the
// response before it knows the broker's versions (KIP-511).
const apiVersionsKey = 18

// Conn is a connection to a broker. Several requests may be sent before their responses are read; the broker responds in
// order. Only one goroutine at a time may use a Conn.
type Conn struct {
	conn        net.Conn
	format      *kmsg.RequestFormatter
	correlation atomic.Int32
	timeout     time.Duration
	sent        []byte // is used again, so that measurements of a broker's allocations leave this client out
}

// Dial connects to addr. The context only limits the dial; see SetTimeout for responses.
func Dial(ctx context.Context, addr string) (*Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("rawclient: connecting to %s: %w", addr, err)
	}
	return New(conn, "conformance"), nil
}

// New returns a Conn that uses conn and sends this client id.
func New(conn net.Conn, clientID string) *Conn {
	return &Conn{conn: conn, format: kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)), timeout: 30 * time.Second}
}

// SetTimeout limits the wait for a response, which is 30 s by default.
func (c *Conn) SetTimeout(d time.Duration) { c.timeout = d }

// Close closes the connection.
func (c *Conn) Close() error { return c.conn.Close() }

// Request sends req in the version that it has, and returns the response in the same version.
func (c *Conn) Request(req kmsg.Request) (kmsg.Response, error) {
	if err := c.Send(req); err != nil {
		return nil, err
	}
	return c.Receive(req)
}

// Send writes req without waiting for the response.
func (c *Conn) Send(req kmsg.Request) error {
	c.sent = c.format.AppendRequest(c.sent[:0], req, c.correlation.Add(1))
	return c.Write(c.sent)
}

// Frame returns the bytes of req as Send would write them: length, header, body.
func (c *Conn) Frame(req kmsg.Request) []byte {
	return c.format.AppendRequest(nil, req, c.correlation.Add(1))
}

// Write writes b unchanged.
func (c *Conn) Write(b []byte) error {
	if err := c.conn.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
		return classify(err)
	}
	_, err := c.conn.Write(b)
	return classify(err)
}

// Receive reads the next response, which must be the one to req. The response to an ApiVersions request of an unknown
// version has version 0.
func (c *Conn) Receive(req kmsg.Request) (kmsg.Response, error) {
	frame, err := c.ReadFrame()
	if err != nil {
		return nil, fmt.Errorf("%s v%d: %w", kmsg.NameForKey(req.Key()), req.GetVersion(), err)
	}
	return Decode(req, frame)
}

// ReadFrame reads the header and body of the next response.
func (c *Conn) ReadFrame() ([]byte, error) {
	if err := c.conn.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
		return nil, classify(err)
	}
	var size [4]byte
	if _, err := io.ReadFull(c.conn, size[:]); err != nil {
		return nil, classify(err)
	}
	n := int32(binary.BigEndian.Uint32(size[:]))
	if n < 4 || n > maxFrame {
		return nil, fmt.Errorf("rawclient: a response of %d bytes", n)
	}
	frame := make([]byte, n)
	if _, err := io.ReadFull(c.conn, frame); err != nil {
		return nil, classify(err)
	}
	return frame, nil
}

// WaitClosed waits until the broker closes the connection. It returns an error if the broker sends something or does not
// close the connection in time.
func (c *Conn) WaitClosed() error {
	if err := c.conn.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
		return classify(err)
	}
	var one [1]byte
	n, err := c.conn.Read(one[:])
	if n > 0 {
		return errors.New("rawclient: the broker responded instead of closing the connection")
	}
	if err = classify(err); errors.Is(err, ErrClosed) {
		return nil
	}
	return fmt.Errorf("rawclient: the connection is still open: %w", err)
}

// Decode decodes a frame of ReadFrame as the response to req.
func Decode(req kmsg.Request, frame []byte) (kmsg.Response, error) {
	resp := req.ResponseKind()
	b := kbin.Reader{Src: frame}
	b.Int32() // the correlation id
	if resp.IsFlexible() && req.Key() != apiVersionsKey {
		for range b.Uvarint() {
			b.Uvarint()
			b.Span(int(b.Uvarint()))
		}
	}
	if err := b.Complete(); err != nil {
		return nil, fmt.Errorf("rawclient: %s v%d: response header: %w", kmsg.NameForKey(req.Key()), req.GetVersion(), err)
	}
	if req.Key() == apiVersionsKey && len(b.Src) >= 2 && binary.BigEndian.Uint16(b.Src) == 35 {
		resp.SetVersion(0) // the broker sends UNSUPPORTED_VERSION in version 0
	}
	if err := resp.ReadFrom(b.Src); err != nil {
		return nil, fmt.Errorf("rawclient: %s v%d: response: %w", kmsg.NameForKey(req.Key()), resp.GetVersion(), err)
	}
	return resp, nil
}

// classify wraps the network's errors in ErrClosed or ErrTimeout.
func classify(err error) error {
	var timeout net.Error
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), socket.Is(err, syscall.ECONNRESET), socket.Is(err, syscall.EPIPE):
		return fmt.Errorf("%w: %w", ErrClosed, err)
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Errorf("%w: %w", ErrTimeout, err)
	}
	return err
}
