package security_test

import (
	"crypto/tls"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

// TestServerTLS has certificates of the user's own, in files.
func TestServerTLS(t *testing.T) {
	t.Parallel()
	authority, err := security.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.Issue("broker", "localhost")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	own := map[string]string{
		"ssl.keystore.type": "PEM", "ssl.keystore.location": file("broker.pem", pair.Key+pair.Certificate),
		"ssl.truststore.type": "PEM", "ssl.truststore.location": file("ca.pem", authority.PEM()),
		"ssl.enabled.protocols": "TLSv1.2,TLSv1.3", "ssl.client.auth": "none",
	}
	for _, c := range []struct {
		name, value string
		ok          func(*tls.Config) bool
	}{
		{"ssl.client.auth", "none", func(c *tls.Config) bool { return c.ClientAuth == tls.NoClientCert && len(c.Certificates) == 1 }},
		{"ssl.client.auth", "requested", func(c *tls.Config) bool { return c.ClientAuth == tls.VerifyClientCertIfGiven && c.ClientCAs != nil }},
		{"ssl.client.auth", "required", func(c *tls.Config) bool { return c.ClientAuth == tls.RequireAndVerifyClientCert }},
		{"ssl.enabled.protocols", "TLSv1.3", func(c *tls.Config) bool { return c.MinVersion == tls.VersionTLS13 }},
		{"ssl.enabled.protocols", "TLSv1.2", func(c *tls.Config) bool { return c.MaxVersion == tls.VersionTLS12 }},
		{"ssl.enabled.protocols", "", func(c *tls.Config) bool { return c.MinVersion == tls.VersionTLS12 && c.MaxVersion == tls.VersionTLS13 }},
		{"ssl.enabled.protocols", "TLSv1.1", nil},
		{"ssl.keystore.type", "JKS", nil},
		{"ssl.keystore.location", file("half.pem", pair.Certificate), nil},
		{"ssl.keystore.location", "nowhere", nil},
	} {
		configs := maps.Clone(own)
		configs[c.name] = c.value
		got, err := security.ServerTLS(func(name string) string { return configs[name] })
		if c.ok == nil && !errors.Is(err, security.ErrTLS) || c.ok != nil && (err != nil || !c.ok(got)) {
			t.Errorf("%s=%s: %+v, %v", c.name, c.value, got, err)
		}
	}
}
