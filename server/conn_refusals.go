package server

import (
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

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

// endings explain the errors for which a broker closes a connection. The first one that matches counts.
var endings = []struct {
	err          error
	what, remedy string
}{
	{
		wire.ErrFrameSize, "a client's request is too large, or is not in Kafka's protocol",
		"check that the client uses TLS only if the listener does, and otherwise send less or raise socket.request.max.bytes",
	},
	{wire.ErrHeader, "a client's request has a malformed header", "check how the client encodes it"},
	{wire.ErrMalformed, "a client's request is malformed", "check how the client encodes it"},
	{security.ErrState, "a client has sent a request before it has authenticated", "configure SASL in the client"},
	{security.ErrMechanism, "a client's SASL mechanism is not enabled", "choose one of sasl.enabled.mechanisms"},
	{security.ErrRefused, "a client's credentials are wrong", "check its user, its password and its SASL mechanism"},
}

// explainEnd tells the user why a connection ends, if the client has sent something that Kafka refuses.
func (c *conn) explainEnd(err error) {
	warn := func(what, remedy string) {
		message := what + ", so its connection is closed, as Kafka does: " + remedy
		c.server.WarnOfClient(c.clientID, "", message, "host", c.host, "listener", c.listener, "reason", err)
	}
	if _, notTLS := errors.AsType[tls.RecordHeaderError](err); notTLS {
		warn("a client does not use TLS on a listener that requires it", "configure TLS in the client")
		return
	}
	for _, e := range endings {
		if errors.Is(err, e.err) {
			warn(e.what, e.remedy)
			return
		}
	}
}
