package security

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrTLS wraps what is wrong with the TLS configs of a broker or a client.
var ErrTLS = errors.New("security: TLS configs")

// ServerTLS makes the configuration of a broker's TLS connections from Kafka's configs. value
// returns a config by its name, or "" if it is null.
func ServerTLS(value func(name string) string) (*tls.Config, error) {
	pairs, err := keyPairs(value)
	if err != nil {
		return nil, err
	}
	// Kafka serves only the first key of each algorithm, whichever host a client asks for.
	pairs = slices.CompactFunc(pairs, func(a, b tls.Certificate) bool { return a.Leaf.PublicKeyAlgorithm == b.Leaf.PublicKeyAlgorithm })
	versions := cmp.Or(value("ssl.enabled.protocols"), "TLSv1.2,TLSv1.3") // An empty list means Java's defaults.
	c := &tls.Config{Certificates: pairs, MinVersion: tls.VersionTLS12, MaxVersion: tls.VersionTLS13}
	if !strings.Contains(versions, "TLSv1.2") {
		c.MinVersion = tls.VersionTLS13
	}
	if !strings.Contains(versions, "TLSv1.3") {
		c.MaxVersion = tls.VersionTLS12
	}
	if c.MinVersion > c.MaxVersion {
		return nil, fmt.Errorf("%w: ssl.enabled.protocols=%s: add TLSv1.2 or TLSv1.3", ErrTLS, versions)
	}
	if auth := value("ssl.client.auth"); auth != "none" {
		c.ClientAuth = tls.VerifyClientCertIfGiven
		if auth == "required" {
			c.ClientAuth = tls.RequireAndVerifyClientCert
		}
		c.ClientCAs, err = trusted(value)
	}
	return c, err
}

// keyPairs returns a broker's or a client's own certificates.
func keyPairs(value func(name string) string) ([]tls.Certificate, error) {
	s, err := readStore("ssl.keystore", value("ssl.keystore.location"), value("ssl.keystore.certificate.chain")+value("ssl.keystore.key"),
		value("ssl.keystore.password"), value("ssl.key.password"))
	if err != nil {
		return nil, err
	}
	if kind := value("ssl.keystore.type"); s.wasPEM && kind != "" && !strings.EqualFold(kind, "PEM") {
		return nil, fmt.Errorf("%w: the key store is not of type %s: set ssl.keystore.type=PEM", ErrTLS, kind)
	}
	pairs, err := s.pairs()
	if err != nil {
		return nil, fmt.Errorf("%w: ssl.keystore: %w", ErrTLS, err)
	}
	return pairs, nil
}

// trusted returns the authorities whose certificates are accepted.
func trusted(value func(name string) string) (*x509.CertPool, error) {
	s, err := readStore("ssl.truststore", value("ssl.truststore.location"), value("ssl.truststore.certificates"), value("ssl.truststore.password"), "")
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range s.certificates {
		pool.AddCert(c)
	}
	if len(s.certificates) == 0 {
		return nil, fmt.Errorf("%w: the trust store has no certificate of ssl.truststore.type %s", ErrTLS, cmp.Or(value("ssl.truststore.type"), "PEM"))
	}
	return pool, nil
}

// TLSClient returns the client of a TLS connection: the subject of its certificate, if it has
// shown one (DefaultKafkaPrincipalBuilder).
func TLSClient(state tls.ConnectionState) Client {
	if len(state.PeerCertificates) == 0 {
		return Client{Principal: Anonymous}
	}
	return User(distinguishedName(state.PeerCertificates[0].RawSubject))
}
