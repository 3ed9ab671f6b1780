package security

import (
	"strings"

	"github.com/minikafka/minikafka/server/cluster"
)

// NewProtocol returns the protocol with TLS, with SASL, with both or with neither.
func NewProtocol(tls, sasl bool) cluster.Protocol {
	switch {
	case sasl && tls:
		return cluster.SASLSSL
	case sasl:
		return cluster.SASLPlaintext
	case tls:
		return cluster.SSL
	}
	return cluster.Plaintext
}

// ProtocolOf returns a listener's protocol in a value of listener.security.protocol.map, or "" if it has none there.
func ProtocolOf(listener, protocols string) cluster.Protocol {
	for entry := range strings.SplitSeq(strings.ToUpper(protocols), ",") {
		if name, protocol, _ := strings.Cut(entry, ":"); strings.EqualFold(strings.TrimSpace(name), listener) {
			return cluster.Protocol(strings.TrimSpace(protocol))
		}
	}
	return ""
}
