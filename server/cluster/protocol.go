package cluster

// Protocol is what clients of a listener must speak (SecurityProtocol).
type Protocol string

// The protocols.
const (
	Plaintext     Protocol = "PLAINTEXT"
	SSL           Protocol = "SSL"
	SASLPlaintext Protocol = "SASL_PLAINTEXT"
	SASLSSL       Protocol = "SASL_SSL"
)

// Known reports whether it is one of the protocols.
func (p Protocol) Known() bool { return p == Plaintext || p.TLS() || p.SASL() }

// TLS reports whether the connections are encrypted.
func (p Protocol) TLS() bool { return p == SSL || p == SASLSSL }

// SASL reports whether clients must authenticate with SASL.
func (p Protocol) SASL() bool { return p == SASLPlaintext || p == SASLSSL }
