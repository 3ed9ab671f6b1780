package cluster

import (
	"crypto/tls"
	"log/slog"

	"github.com/twmb/franz-go/pkg/sasl"
)

// ProxyConfig configures the proxy through which clients reach a cluster that runs elsewhere.
type ProxyConfig struct {
	// To are addresses of the cluster's brokers, as in bootstrap.servers.
	To []string
	// TLS is how to connect to them; nil means without TLS.
	TLS *tls.Config
	// SASL authenticates the proxy, and clients that do not authenticate themselves; nil means nobody does.
	SASL sasl.Mechanism
	// Listen is the address for the broker with the lowest id. The others have the next ports,
	// or free ones with port 0.
	Listen string
	// ClientTLS encrypts the connections of clients; nil means without TLS.
	ClientTLS *tls.Config
	// Users are passwords by user names. If there are any, clients authenticate with the proxy, instead
	// of the cluster.
	Users map[string]string
	// NoAudit turns the audit off.
	NoAudit bool
	// Logger is for connections that fail; nil means none.
	Logger *slog.Logger
}
