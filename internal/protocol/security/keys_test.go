package security_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/protocol/security"
)

// keytool has the stores that its make.sh has written.
const keytool = "testdata/keytool/"

// serverWith uses a file as key store and as trust store.
func serverWith(path, password, keyPassword string) (*tls.Config, error) {
	configs := map[string]string{
		"ssl.enabled.protocols": "TLSv1.2,TLSv1.3", "ssl.client.auth": "requested", "ssl.key.password": keyPassword,
		"ssl.keystore.location": path, "ssl.keystore.password": password, "ssl.truststore.location": path, "ssl.truststore.password": password,
	}
	return security.ServerTLS(func(name string) string { return configs[name] })
}

// subjectsShown connects a client that trusts a store, and returns the subjects of the server's certificates.
func subjectsShown(t *testing.T, server *tls.Config, store string) string {
	t.Helper()
	listener := must(tls.Listen("tcp", "127.0.0.1:0", server))
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			_ = conn.(*tls.Conn).Handshake() // the client reports a failure
			conn.Close()
		}
	}()
	client := must(security.ClientConfigs{
		"security.protocol": "SSL", "ssl.endpoint.identification.algorithm": "", "ssl.truststore.location": store, "ssl.truststore.password": "example",
	}.TLS())
	client.ServerName = "localhost"
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: time.Minute}, "tcp", listener.Addr().String(), client)
	if err != nil {
		t.Fatalf("%s: %v", store, err)
	}
	defer conn.Close()
	return strings.Join(lists.Map(conn.ConnectionState().PeerCertificates, func(c *x509.Certificate) string { return c.Subject.String() }), " ")
}

func TestStoresOfKeytool(t *testing.T) {
	t.Parallel()
	refusals := map[string]string{
		"dsa.p12": `alias "old": minikafka cannot use a DSA key`, "dsa.jks": "a DSA key", "no-key.p12": "no private key",
		"ed448.p12": "an Ed448 key", "pss.p12": "an RSASSA-PSS key", "short.p12": "an RSA key of 512 bits",
		"rc4.p12": "copy the store with keytool -importkeystore",
	}
	keyPasswords := map[string]string{"key-password.p12": "another"}
	for line := range strings.Lines(string(must(os.ReadFile(keytool + "java.txt")))) {
		name, want, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if name == "two-keys.jks" {
			want = "CN=client" // Programs rely on the first alias.
		}
		server, err := serverWith(keytool+name, "example", keyPasswords[name])
		if cause, refused := refusals[name]; refused {
			if err == nil || !strings.Contains(err.Error(), cause) {
				t.Errorf("%s: got %v, want an error with %q", name, err, cause)
			}
		} else if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := subjectsShown(t, server, keytool+name); got != want {
			t.Errorf("%s: the broker shows %s, want %s", name, got, want)
		}
		if _, err := serverWith(keytool+name, "wrong", ""); err == nil || !strings.Contains(err.Error(), "password") {
			t.Errorf("%s with a wrong password: %v", name, err)
		}
	}
	if _, err := serverWith(keytool+"key-password.p12", "example", ""); err == nil || !strings.Contains(err.Error(), "ssl.key.password") {
		t.Errorf("without the password of the key: %v", err)
	}
}

func TestPasswordsOfKeys(t *testing.T) {
	t.Parallel()
	const dir = "testdata/passwords/"
	for name, password := range map[string]string{
		"sha1-3des.pem": "sécret", "sha1-rc2.pem": "sécret", "pbes2-3des.pem": "sécret", "pbes2-sha384.pem": "sécret", "scrypt.pem": "sécret",
		"latin-1.jks": "sécret", "unicode.jks": "klíč-🔑",
	} {
		if _, err := serverWith(dir+name, password, password); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for _, wrong := range []string{"secret", ""} {
			if _, err := serverWith(dir+name, "", wrong); err == nil || !strings.Contains(err.Error(), "ssl.key.password does not decrypt") {
				t.Errorf("%s with the password %q: %v", name, wrong, err)
			}
		}
	}
	if _, err := serverWith(dir+"md5-des.pem", "", "sécret"); err == nil || !strings.Contains(err.Error(), "convert it with openssl") {
		t.Errorf("an encryption that is not supported: %v", err)
	}
}

func storeFile(t *testing.T, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "store")
	return must(path, os.WriteFile(path, data, 0o600))
}

func TestUnusablePEM(t *testing.T) {
	t.Parallel()
	authority := must(security.NewAuthority())
	pair := must(authority.Issue("broker"))
	for cause, text := range map[string]string{
		"no private key":       pair.Certificate,
		"no valid certificate": authority.PEM() + pair.Key,
		"is not the first one": authority.PEM() + pair.Certificate + pair.Key,
		"a DSA key":            pair.Certificate + string(pem.EncodeToMemory(&pem.Block{Type: "DSA PRIVATE KEY"})),
	} {
		if _, err := serverWith(storeFile(t, []byte(text)), "", ""); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("got %v, want an error with %q", err, cause)
		}
	}
}

func TestFilesOfClientsHaveALimit(t *testing.T) {
	t.Parallel()
	large := storeFile(t, nil)
	must(0, os.Truncate(large, limits.SmallFileBytes+1))
	for _, name := range []string{"ssl.keystore.location", "ssl.truststore.location", "ssl.ca.location"} {
		if _, err := (security.ClientConfigs{"security.protocol": "SSL", name: large}).TLS(); !errors.Is(err, limits.ErrTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
	bearer := must(security.ClientConfigs{
		"security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": "file://" + large,
	}.SASL())
	if _, _, err := bearer.Authenticate(t.Context(), ""); !errors.Is(err, limits.ErrTooLarge) {
		t.Errorf("a token: %v", err)
	}
}

// FuzzStores checks that a store gives either a key or an error.
func FuzzStores(f *testing.F) {
	f.Add(must(os.ReadFile(keytool+"no-mac.p12")), "example")
	f.Add(must(os.ReadFile(keytool+"two-keys.jks")), "")
	f.Fuzz(func(t *testing.T, data []byte, password string) {
		if server, err := serverWith(storeFile(t, data), password, "example"); err == nil && len(server.Certificates) == 0 {
			t.Error("there is neither a key nor an error")
		}
	})
}
