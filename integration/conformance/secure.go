package conformance

import (
	"fmt"
	"sync"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

// Users are the users of a cluster with Config.Secure, and their passwords.
func Users() map[string]string { return map[string]string{"alice": "secret", "bob": "secret too"} }

// Listeners are the listeners of a cluster with Config.Secure beside PLAINTEXT, and their protocols.
func Listeners() map[string]string {
	return map[string]string{
		"SASL":   "SASL_PLAINTEXT",
		"SHORT":  "SASL_PLAINTEXT", // sessions last SessionMs
		"TLS":    "SSL",
		"MUTUAL": "SSL", // clients need a certificate
		"BOTH":   "SASL_SSL",
	}
}

// SessionMs is connections.max.reauth.ms of the listener SHORT.
const SessionMs = 2500

// Authority signs the certificates of all clusters with Config.Secure, and of their clients.
var Authority = sync.OnceValue(func() *security.Authority {
	a, err := security.NewAuthority()
	if err != nil {
		panic(err)
	}
	return a
})

// secureProperties are what Config.Secure adds.
func secureProperties() (map[string]string, error) {
	pair, err := Authority().Issue("broker", "localhost", "127.0.0.1")
	return map[string]string{
		"authorizer.class.name":                         "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":                                   "User:ANONYMOUS",
		"sasl.enabled.mechanisms":                       "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
		"delegation.token.secret.key":                   "secret",
		"listener.name.short.connections.max.reauth.ms": fmt.Sprint(SessionMs),
		"listener.name.mutual.ssl.client.auth":          "required",
		"ssl.keystore.type":                             "PEM",
		"ssl.keystore.certificate.chain":                pair.Certificate,
		"ssl.keystore.key":                              pair.Key,
		"ssl.truststore.type":                           "PEM",
		"ssl.truststore.certificates":                   Authority().PEM(),
	}, err
}
