package security

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka/internal/base/jaas"
	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/base/paths"
	"github.com/minikafka/minikafka/server/cluster"
)

// ErrSASL wraps what is wrong with the SASL configs of a client.
var ErrSASL = errors.New("security: SASL configs")

// ClientConfigs are how a client connects to a cluster, with the names that Java's clients or librdkafka use.
type ClientConfigs map[string]string

// librdkafkaPEM are librdkafka's names for keys and certificates, by Java's. They end with .pem or .location.
var librdkafkaPEM = map[string]string{
	"ssl.truststore.certificates": "ssl.ca", "ssl.keystore.certificate.chain": "ssl.certificate", "ssl.keystore.key": "ssl.key",
}

// value returns a config without the white space around it, as Java's clients do.
func (c ClientConfigs) value(name string) string { return strings.TrimSpace(c[name]) }

// withJavaStores returns a copy that has librdkafka's keys and certificates under Java's names.
func (c ClientConfigs) withJavaStores() (ClientConfigs, error) {
	c = maps.Clone(c)
	for java, name := range librdkafkaPEM {
		c[java] += c[name+".pem"]
		location := c.value(name + ".location")
		if location == "" || location == "probe" { // probe means the system's authorities
			continue
		}
		files := paths.Matching(location, "*.*") // of a directory
		if files == nil {
			files = []string{location}
		}
		for _, file := range files {
			text, err := limits.ReadSmallFile(file)
			if err != nil {
				return nil, fmt.Errorf("%w: %s.location: %w", ErrTLS, name, err)
			}
			c[java] += string(text)
		}
	}
	return c, nil
}

func (c ClientConfigs) protocol() (cluster.Protocol, error) {
	p := cluster.Protocol(strings.ToUpper(cmp.Or(c.value("security.protocol"), string(cluster.Plaintext))))
	if !p.Known() {
		return p, fmt.Errorf("security: security.protocol=%s: choose PLAINTEXT, cluster.SSL, SASL_PLAINTEXT or SASL_SSL", p)
	}
	return p, nil
}

// TLS returns the configuration of the connections, or nil if they are without TLS.
func (c ClientConfigs) TLS() (*tls.Config, error) {
	p, err := c.protocol()
	if err != nil || !p.TLS() {
		return nil, err
	}
	if c, err = c.withJavaStores(); err != nil {
		return nil, err
	}
	t := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.value("ssl.truststore.location")+c.value("ssl.truststore.certificates") != "" {
		if t.RootCAs, err = trusted(c.value); err != nil {
			return nil, err
		}
	}
	if c.value("ssl.keystore.location")+c.value("ssl.keystore.key") != "" {
		if t.Certificates, err = keyPairs(c.value); err != nil {
			return nil, err
		}
	}
	if verify, err := strconv.ParseBool(c.value("enable.ssl.certificate.verification")); err == nil && !verify {
		t.InsecureSkipVerify = true
	} else if c.acceptsAnyHost() {
		VerifyBroker(t, "")
	}
	return t, nil
}

func (c ClientConfigs) acceptsAnyHost() bool {
	const algorithm = "ssl.endpoint.identification.algorithm"
	_, isSet := c[algorithm]
	return isSet && (c.value(algorithm) == "" || strings.EqualFold(c.value(algorithm), "none"))
}

// VerifyBroker makes a client check certificates as Kafka's clients do. Unlike Go, they accept the host as the common
// name of a certificate without DNS names. An empty host accepts any.
func VerifyBroker(t *tls.Config, host string) {
	t.InsecureSkipVerify, t.VerifyConnection = true, func(s tls.ConnectionState) error {
		own, o := s.PeerCertificates[0], x509.VerifyOptions{Roots: t.RootCAs, Intermediates: x509.NewCertPool()}
		for _, c := range s.PeerCertificates[1:] {
			o.Intermediates.AddCert(c)
		}
		if len(own.DNSNames) > 0 || !strings.EqualFold(own.Subject.CommonName, host) {
			o.DNSName = host
		}
		_, err := own.Verify(o)
		return err
	}
}

// SASL returns how to authenticate, or nil if the client does not.
func (c ClientConfigs) SASL() (sasl.Mechanism, error) {
	p, err := c.protocol()
	if err != nil || !p.SASL() {
		return nil, err
	}
	mechanism := strings.ToUpper(cmp.Or(c.value("sasl.mechanisms"), c.value("sasl.mechanism")))
	if mechanism == "OAUTHBEARER" {
		return c.bearer()
	}
	login := jaas.Options(c["sasl.jaas.config"])
	user, password := cmp.Or(login["username"], c["sasl.username"]), cmp.Or(login["password"], c["sasl.password"])
	auth := scram.Auth{User: user, Pass: password, IsToken: strings.EqualFold(login["tokenauth"], "true")}
	var m sasl.Mechanism
	switch mechanism {
	case "PLAIN":
		m = plain.Auth{User: user, Pass: password}.AsMechanism()
	case "SCRAM-SHA-256":
		m = auth.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		m = auth.AsSha512Mechanism()
	default:
		return nil, fmt.Errorf("%w: sasl.mechanism=%s: choose PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER", ErrSASL, mechanism)
	}
	if user == "" || password == "" {
		return nil, fmt.Errorf("%w: sasl.jaas.config has no username=\"...\" password=\"...\";", ErrSASL)
	}
	return m, nil
}

// bearer reads the token from a file each time (FileJwtRetriever), as it may have been renewed.
func (c ClientConfigs) bearer() (sasl.Mechanism, error) {
	const config = "sasl.oauthbearer.token.endpoint.url"
	file, is := strings.CutPrefix(c.value(config), "file://")
	if !is {
		return nil, fmt.Errorf("%w: write a token into a file, and set %s=file:///path/to/it", ErrSASL, config)
	}
	return oauth.Oauth(func(context.Context) (oauth.Auth, error) {
		token, err := limits.ReadSmallFile(file)
		if err != nil {
			return oauth.Auth{}, fmt.Errorf("%w: %s: %w", ErrSASL, config, err)
		}
		return oauth.Auth{Token: strings.TrimSpace(string(token))}, nil
	}), nil
}
