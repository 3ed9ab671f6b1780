package server

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"

	"github.com/golang-jwt/jwt/v5"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/server/broker"
)

// unserved tells the user why a request ends its connection: the client only sees the end. The API
// is nil if no version is served.
func (c *conn) unserved(h wire.Header, a *broker.API) error {
	r := &broker.Request{Broker: c.server.Broker, Key: kmsg.Key(h.Key), Version: h.Version, ClientID: string(h.ClientID), Host: c.host}
	speaks := r.Broker.Config.Release
	switch {
	case kmsg.RequestForKey(h.Key) == nil:
		c.server.WarnOfClient(r.ClientID, strconv.Itoa(int(h.Key)), "a client's request has an unknown key, so its connection is closed, as Kafka does: "+
			"check the request's header, and the length of the request before it", "host", c.host, "key", h.Key, "version", h.Version)
	case a == nil:
		r.Warn("a client's request is not served by minikafka, so its connection is closed: let the client send only those that ApiVersions lists")
	case h.Version < 0:
		r.Warn("a client's request has a negative version, so its connection is closed, as Kafka does: check the request's header")
	case h.Version < a.Served && !release.Before(speaks.Name, "4.0"):
		r.Warn("a client's request is too old for Kafka 4, so its connection is closed, as Kafka does: "+
			"upgrade the client, or set a newer protocol version in it", "oldestVersion", a.Served)
	case h.Version < a.Served && h.Version <= speaks.Newest(a.Key):
		r.Warn("a client's request is too old for minikafka, so its connection is closed, although Kafka "+speaks.Name+" serves it: "+
			"upgrade the client, or set a newer protocol version in it", "oldestVersion", a.Served)
	case offered(r.Broker, a).MaxVersion >= a.Served:
		r.Warn("a client's request is too new for Kafka "+speaks.Name+", so its connection is closed, as Kafka does: "+
			"let the client ask for the versions", "newestVersion", offered(r.Broker, a).MaxVersion)
	default:
		r.Warn("a client's request is not served, so its connection is closed, as Kafka does with requests that it does not offer: " +
			"let the client send only those that ApiVersions lists")
	}
	return fmt.Errorf("%w: key %d version %d is not served", wire.ErrUnknownRequest, h.Key, h.Version)
}

// parseHeader splits a frame, and notes its client id. The warning about a wrong header needs that too.
func (c *conn) parseHeader(frame []byte) (wire.Header, []byte, error) {
	h, body, err := wire.ParseHeader(frame)
	if hasID := err == nil || h.ClientID != nil; hasID && c.clientID != string(h.ClientID) {
		c.clientID = string(h.ClientID)
	}
	if errors.Is(err, wire.ErrUnknownRequest) {
		err = c.unserved(h, nil)
	}
	return h, body, err
}

// decode decodes a body. Kafka ignores bytes after the last field, but they usually mean that the fields before them were
// misread, so they get a warning.
func (c *conn) decode(h wire.Header, body []byte) (kmsg.Request, error) {
	q, surplus, err := wire.DecodeWithSurplus(h, body)
	if surplus > 0 && !isPaddedByLibrdkafka(q, body, surplus) {
		r := &broker.Request{Broker: c.server.Broker, Key: kmsg.Key(h.Key), Version: h.Version, ClientID: c.clientID, Host: c.host}
		r.Warn("a client's request has bytes after its last field, which are ignored, as Kafka does: the fields before them may have been misread, "+
			"so check that the client writes the fields of this version, with compact lengths and tagged fields only if it is flexible",
			"flexible", q.IsFlexible(), "bodyBytes", len(body), "ignoredBytes", surplus)
	}
	return q, err
}

// isPaddedByLibrdkafka reports whether a request asks for the metadata of all topics with a count of four bytes instead of one.
// That does no harm, and the users of librdkafka cannot change it.
func isPaddedByLibrdkafka(q kmsg.Request, body []byte, surplus int) bool {
	return q.Key() == kmsg.Metadata.Int16() && q.IsFlexible() && surplus == 3 && bytes.HasPrefix(body, []byte{0, 0, 0, 0})
}

// refusal explains an error for which a broker closes a connection, in the log and in the audit.
type refusal struct {
	err error
	// what lacks its article, because the log speaks of "a client" and the audit of "the client". remedy is an imperative.
	what, remedy string
}

// The errors of TLS handshakes.
var (
	errNoTLS     = errors.New("server: the client does not use TLS")
	errHandshake = errors.New("server: the TLS handshake has failed")
)

// refusals are in the order in which they are tried.
var refusals = []refusal{
	{errNoTLS, "client does not use TLS on a listener that requires it", "configure TLS in the client"},
	{
		errHandshake, "client's TLS handshake has failed",
		"let the client trust the cluster's authority, and give it a valid certificate if the listener requires one",
	},
	{
		wire.ErrFrameSize, "client's request is too large, or is not in Kafka's protocol",
		"check that the client uses TLS only if the listener does, and otherwise send less or raise socket.request.max.bytes",
	},
	{wire.ErrHeader, "client's request has a malformed header", "check how the client encodes its requests"},
	{wire.ErrMalformed, "client's request is malformed", "check how the client encodes its requests"},
	{security.ErrState, "client has sent a request before it has authenticated", "configure SASL in the client"},
	{security.ErrMechanism, "client's SASL mechanism is not enabled", "choose one of sasl.enabled.mechanisms"},
	{jwt.ErrTokenExpired, "client's OAuth token has expired", "let the client fetch a new token before the old one expires"},
	{security.ErrUnsigned, "client's OAuth token has no signature", "to admit anybody with such a token, add OAUTHBEARER to sasl.enabled.mechanisms"},
	{security.ErrRefused, "client's credentials are wrong", "check the client's user, password and SASL mechanism"},
}

// refusalOf explains an error, if the client has sent something that Kafka refuses.
func refusalOf(err error) (refusal, bool) {
	for _, e := range refusals {
		if errors.Is(err, e.err) {
			return e, true
		}
	}
	return refusal{}, false
}

// handshakeError says why a TLS handshake has failed. A connection that ends before the client has said anything,
// as that of a health check does, is no failure.
func handshakeError(t *tls.Conn, err error) error {
	if _, notTLS := errors.AsType[tls.RecordHeaderError](err); notTLS {
		return fmt.Errorf("%w: %w", errNoTLS, err)
	}
	if t.ConnectionState().Version == 0 && isHangUp(err) {
		return err
	}
	return fmt.Errorf("%w: %w", errHandshake, err)
}

func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, os.ErrDeadlineExceeded) || socket.Is(err, syscall.ECONNRESET) || socket.Is(err, syscall.EPIPE)
}

// explainEnd tells the user why a connection ends. A client that hangs up during its handshake may only have been closed.
func (c *conn) explainEnd(err error) {
	var message string
	switch e, refused := refusalOf(err); {
	case refused && !isHangUp(err):
		message = "a " + e.what + ", so its connection is closed, as Kafka does: " + e.remedy
	case errors.Is(err, wire.ErrTooMany) || errors.Is(err, wire.ErrTooLarge): // Older releases have no such limits.
		message = "a client's request or its response has too many elements, so its connection is closed: " +
			"check how the client encodes the count, or ask for less at a time"
	default:
		return
	}
	mistake := ""
	if errors.Is(err, wire.ErrHeader) || errors.Is(err, wire.ErrMalformed) || errors.Is(err, wire.ErrTooMany) {
		mistake = once.WithoutNumbers(err.Error())
	}
	c.server.WarnOfClient(c.clientID, mistake, message, "host", c.host, "listener", c.listener, "reason", err)
}
