package security

import "strings"

// Protocol is what clients of a listener must speak (SecurityProtocol).
type Protocol string

// The protocols.
const (
	Plaintext     Protocol = "PLAINTEXT"
	SSL           Protocol = "SSL"
	SASLPlaintext Protocol = "SASL_PLAINTEXT"
	SASLSSL       Protocol = "SASL_SSL"
)

// NewProtocol returns the protocol with TLS, with SASL, with both or with neither.
func NewProtocol(tls, sasl bool) Protocol {
	switch {
	case sasl && tls:
		return SASLSSL
	case sasl:
		return SASLPlaintext
	case tls:
		return SSL
	}
	return Plaintext
}

// ProtocolOf returns a listener's protocol in a value of listener.security.protocol.map, or "" if it has none there.
func ProtocolOf(listener, protocols string) Protocol {
	for entry := range strings.SplitSeq(strings.ToUpper(protocols), ",") {
		if name, protocol, _ := strings.Cut(entry, ":"); strings.EqualFold(strings.TrimSpace(name), listener) {
			return Protocol(strings.TrimSpace(protocol))
		}
	}
	return ""
}

// Known reports whether it is one of the protocols.
func (p Protocol) Known() bool { return p == Plaintext || p.TLS() || p.SASL() }

// TLS reports whether the connections are encrypted.
func (p Protocol) TLS() bool { return p == SSL || p == SASLSSL }

// SASL reports whether clients must authenticate with SASL.
func (p Protocol) SASL() bool { return p == SASLPlaintext || p == SASLSSL }
