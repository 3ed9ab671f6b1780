package proxy

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/protocol/wire"
)

// upstream is a connection to a broker. It has one request at a time.
type upstream struct {
	net.Conn
	next   atomic.Pointer[func(answer []byte, err error)] // gets the next answer
	sent   atomic.Uint32                                  // the correlation id of the last request
	ended  atomic.Pointer[error]                          // why there are no more
	tokens atomic.Pointer[func(token []byte)]             // gets what the broker sends in a bare exchange of SASL
	// isBare is set from version 0 of SaslHandshake to the next request. In between, both sides send tokens without headers.
	isBare  bool
	written func() // called after each request
	login   *login // nil if the proxy does not authenticate
}

// receive reads answers until the connection ends, also while the client asks for nothing.
func (u *upstream) receive(ended func(error)) {
	in := bufio.NewReader(u.Conn)
	for {
		answer, err := u.readAnswer(in)
		if err != nil {
			u.ended.Store(&err)
			ended(err)
			u.deliver(nil, err)
			return
		}
		if pass := u.tokens.Load(); pass != nil {
			(*pass)(answer)
		} else {
			u.deliver(answer, nil)
		}
	}
}

// readAnswer returns a frame with its length. The error is io.ErrUnexpectedEOF if the connection has ended.
func (u *upstream) readAnswer(in *bufio.Reader) ([]byte, error) {
	head, err := in.Peek(4)
	isToken := u.tokens.Load() != nil
	if err == nil && !isToken {
		head, err = in.Peek(8)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", io.ErrUnexpectedEOF, err)
	}
	if !isToken && binary.BigEndian.Uint32(head[4:]) != u.sent.Load() {
		return nil, fmt.Errorf("this is not a Kafka broker: its response begins with %q", head)
	}
	frame := make([]byte, 4+int(binary.BigEndian.Uint32(head)))
	_, err = io.ReadFull(in, frame)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", io.ErrUnexpectedEOF, err)
	}
	return frame, nil
}

func (u *upstream) deliver(answer []byte, err error) {
	next := u.next.Swap(nil)
	if next == nil {
		return
	}
	if u.login != nil && len(answer) > 9 {
		u.login.greeted = binary.BigEndian.Uint16(answer[8:]) == 0 // ApiVersions had no error
	}
	(*next)(answer, err)
}

// send sends a request without its length. It calls then once: with the answer and its length, with
// nothing as soon as a request without an answer is written, or with an error.
func (u *upstream) send(frame []byte, answered bool, then func(answer []byte, err error)) {
	u.tokens.Store(nil)
	err := u.prepare(frame)
	u.isBare = kmsg.Key(binary.BigEndian.Uint16(frame)) == kmsg.SASLHandshake && binary.BigEndian.Uint16(frame[2:]) == 0
	u.sent.Store(binary.BigEndian.Uint32(frame[4:])) // behind key and version
	u.next.Store(&then)
	if ended := u.ended.Load(); err == nil && ended != nil {
		err = *ended // perhaps before it could see next
	}
	if err == nil {
		err = u.write(frame)
	}
	u.written()
	if err != nil || !answered {
		u.deliver(nil, err)
	}
}

// write sends a frame behind its length.
func (u *upstream) write(frame []byte) error {
	buffers := net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame}
	_, err := buffers.WriteTo(u.Conn)
	return err
}

// ask sends a request, and returns its answer, or nil if it has none.
func (u *upstream) ask(q kmsg.Request, clientID string, correlationID int32) (resp kmsg.Response, err error) {
	frame := kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, q, correlationID)
	if frame == nil {
		return nil, fmt.Errorf("%w: a field of the request %s", wire.ErrTooLarge, kmsg.NameForKey(q.Key()))
	}
	done := make(chan struct{})
	u.send(frame[4:], hasAnswer(q), func(answer []byte, failed error) {
		defer close(done)
		err = failed
		if len(answer) > 0 {
			resp, err = parse(q, answer)
		}
	})
	<-done
	return resp, err
}

// hasAnswer reports whether brokers answer a request.
func hasAnswer(q kmsg.Request) bool {
	p, is := q.(*kmsg.ProduceRequest)
	return !is || p.Acks != 0
}

// parse decodes an answer.
func parse(q kmsg.Request, frame []byte) (kmsg.Response, error) {
	const header = 8 // length and correlation id
	if len(frame) < header+2 {
		return nil, fmt.Errorf("proxy: a response of %d bytes", len(frame))
	}
	resp := q.ResponseKind()
	body := frame[header:]
	if versions, is := resp.(*kmsg.ApiVersionsResponse); is {
		if int16(binary.BigEndian.Uint16(body)) == kerr.UnsupportedVersion.Code {
			versions.Version = 0 // Only this error has another version than its request.
		}
	} else if q.IsFlexible() {
		body = body[1:] // no tagged fields
	}
	return resp, resp.ReadFrom(body)
}
