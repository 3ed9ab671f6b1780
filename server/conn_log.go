package server

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/server/internal/clientlog"
)

// requestLine is what the request log says about the request in progress (kafka.request.logger).
type requestLine struct {
	body              kmsg.Request // nil if it was not decoded
	request, response []slog.Attr
	sent              bool // the whole response has been written
	began             time.Time
	reminder          *time.Timer // logs the request if it waits for long
}

// usualFetchWait is the longest wait for records that a client library asks for by default.
const usualFetchWait = 10 * time.Second

// answerAndLog answers a request. At the level debug it logs one line when the request has ended, in whatever way.
func (c *conn) answerAndLog(frame []byte) error {
	if !c.server.Logger.Enabled(c.ctx, slog.LevelDebug) {
		return c.answer(frame)
	}
	began := time.Now()
	c.line = &requestLine{request: c.describeHeader(frame), began: began}
	c.remindAfter(clientlog.Patience)
	err := c.answer(frame)
	c.line.reminder.Stop()
	fields := c.line.request
	switch {
	case c.line.sent:
		fields = append(fields, c.line.response...)
	case err != nil:
		fields = append(fields, slog.String("response", "none"), slog.String("reason", describeEnd(err)))
	default: // as with acks=0
		fields = append(fields, slog.String("response", "none"))
	}
	c.line = nil
	fields = append(fields, slog.Duration("took", time.Since(began).Round(time.Microsecond)))
	c.server.Logger.LogAttrs(c.ctx, slog.LevelDebug, "request", fields...)
	return err
}

// remindAfter logs what is known of the request in progress now, if it has not ended after d.
func (c *conn) remindAfter(d time.Duration) {
	if c.line.reminder != nil && !c.line.reminder.Stop() {
		return // It has been logged.
	}
	fields, began := slices.Clip(c.line.request), c.line.began
	c.line.reminder = time.AfterFunc(d, func() {
		waited := slog.Duration("waited", time.Since(began).Round(time.Millisecond))
		c.server.Logger.LogAttrs(c.ctx, slog.LevelDebug, "a request is still waiting", append(fields, waited)...)
	})
}

func (c *conn) describeHeader(frame []byte) []slog.Attr {
	describe := func(clientID, request string) []slog.Attr {
		return []slog.Attr{slog.String("clientID", clientlog.Text(clientID)), slog.String("client", c.address), slog.String("request", request)}
	}
	if c.session.Raw() {
		return describe(c.clientID, "SASL token")
	}
	h, _, err := wire.ParseHeader(frame)
	if errors.Is(err, wire.ErrHeader) {
		return describe(string(h.ClientID), "malformed")
	}
	name := kmsg.NameForKey(h.Key)
	if kmsg.RequestForKey(h.Key) == nil {
		name = "key " + strconv.Itoa(int(h.Key))
	}
	return append(describe(string(h.ClientID), name), slog.Int("version", int(h.Version)))
}

// noteRequest adds a request to its line. That must precede the work, which can delete a topic or end a session.
func (c *conn) noteRequest(q kmsg.Request) {
	if c.line == nil {
		return
	}
	m := c.server.Image()
	c.line.body = q
	c.line.request = append(c.line.request, clientlog.Request(m, c.server.withSession(q))...)
	var maxWaitMs int32
	switch q := q.(type) {
	case *kmsg.FetchRequest:
		c.line.request = append(c.line.request, clientlog.FetchOffsets(m, q)...)
		maxWaitMs = q.MaxWaitMillis
	case *kmsg.ShareFetchRequest:
		maxWaitMs = q.MaxWaitMillis
	}
	c.remindAfter(clientlog.Patience + min(durations.Millis(max(maxWaitMs, 0)), usualFetchWait))
}

// withSession returns a request with the topics that only its session names.
func (s *Server) withSession(q kmsg.Request) kmsg.Request {
	switch q := q.(type) {
	case *kmsg.FetchRequest:
		return &kmsg.FetchRequest{Topics: s.sessions.Fetched(q)}
	case *kmsg.ShareFetchRequest:
		return &kmsg.ShareFetchRequest{GroupID: q.GroupID, Topics: s.sharedPartitions(q)}
	}
	return q
}

func (c *conn) noteResponse(resp kmsg.Response) {
	if c.line != nil {
		c.line.response = clientlog.Response(c.server.Image(), c.line.body, resp)
	}
}

// describeEnd says why a connection ends. It leaves out the details of a failed authentication, which can quote a token.
func describeEnd(err error) string {
	if errors.Is(err, security.ErrRefused) {
		return "the client's credentials are wrong"
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, net.ErrClosed) {
		return "the connection has ended"
	}
	return clientlog.Text(err.Error())
}
