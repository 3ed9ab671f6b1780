package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/golang-jwt/jwt/v5"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/socket"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/security"
	"github.com/minikafka/minikafka/server/wire"
)

// unserved tells the user why a request ends its connection: the client only sees the end. The API
// is nil if no version is served.
func (c *conn) unserved(h wire.Header, a *broker.API) error {
	r := &broker.Request{Broker: c.server.Broker, Key: kmsg.Key(h.Key), Version: h.Version, ClientID: string(h.ClientID), Host: c.host}
	switch {
	case a != nil && h.Version < a.Served:
		r.Warn("a client's request is too old for Kafka 4, so its connection is closed, as Kafka does: "+
			"upgrade the client, or set a newer protocol version in it", "oldestVersion", a.Served)
	case a != nil && offered(r.Broker, a).MaxVersion >= a.Served:
		r.Warn("a client's request is too new for Kafka "+r.Broker.Config.Release.Name+", so its connection is closed, as Kafka does: "+
			"let the client ask for the versions", "newestVersion", offered(r.Broker, a).MaxVersion)
	case kmsg.RequestForKey(h.Key) != nil:
		r.Warn("a client's request is not served, so its connection is closed, as Kafka does with requests that it does not offer: " +
			"let the client send only those that ApiVersions lists")
	}
	return fmt.Errorf("%w: key %d version %d is not served", wire.ErrUnknownRequest, h.Key, h.Version)
}

// refusal explains an error for which a broker closes a connection, in the log and in the audit.
type refusal struct {
	err          error
	what, remedy string
}

// The errors of TLS handshakes.
var (
	errNoTLS     = errors.New("server: the client does not use TLS")
	errHandshake = errors.New("server: the TLS handshake has failed")
)

// refusals are in the order in which they are tried.
var refusals = []refusal{
	{errNoTLS, "a client does not use TLS on a listener that requires it", "configure TLS in the client"},
	{
		errHandshake, "a client's TLS handshake has failed",
		"let the client trust the cluster's authority, and give it a valid certificate if the listener requires one",
	},
	{
		wire.ErrFrameSize, "a client's request is too large, or is not in Kafka's protocol",
		"check that the client uses TLS only if the listener does, and otherwise send less or raise socket.request.max.bytes",
	},
	{wire.ErrHeader, "a client's request has a malformed header", "check how the client encodes it"},
	{wire.ErrMalformed, "a client's request is malformed", "check how the client encodes it"},
	{security.ErrState, "a client has sent a request before it has authenticated", "configure SASL in the client"},
	{security.ErrMechanism, "a client's SASL mechanism is not enabled", "choose one of sasl.enabled.mechanisms"},
	{jwt.ErrTokenExpired, "a client's OAuth token has expired", "let the client fetch a new token before the old one expires"},
	{security.ErrRefused, "a client's credentials are wrong", "check its user, its password and its SASL mechanism"},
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
	if e, refused := refusalOf(err); refused && !isHangUp(err) {
		message := e.what + ", so its connection is closed, as Kafka does: " + e.remedy
		c.server.WarnOfClient(c.clientID, "", message, "host", c.host, "listener", c.listener, "reason", err)
	}
}
