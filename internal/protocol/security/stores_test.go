package security_test

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestStoresOfClients(t *testing.T) {
	t.Parallel()
	authority := must(security.NewAuthority())
	pair := must(authority.Issue("shop"))
	own := must(tls.X509KeyPair([]byte(pair.Certificate), []byte(pair.Key)))
	block, _ := pem.Decode([]byte(authority.PEM()))
	ca, der := must(x509.ParseCertificates(block.Bytes)), must(x509.MarshalPKCS8PrivateKey(own.PrivateKey))
	file := func(data []byte) string {
		path := filepath.Join(t.TempDir(), "store.crt")
		return must(path, os.WriteFile(path, data, 0o600))
	}
	store, stored := keystore.New(), &bytes.Buffer{}
	must(0, store.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X.509", Content: block.Bytes}}))
	must(0, store.SetPrivateKeyEntry("shop", keystore.PrivateKeyEntry{
		PrivateKey: der, CertificateChain: []keystore.Certificate{{Type: "X.509", Content: own.Leaf.Raw}},
	}, []byte("secret of the clé")))
	jks := file(must(stored, store.Store(stored, []byte("sécret"))).Bytes()) // The library encodes an accent unlike Java.
	encrypted := &pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: must(pkcs8.MarshalPrivateKey(own.PrivateKey, []byte("secret"), nil))}
	legacy := must(x509.EncryptPEMBlock(rand.Reader, "EC PRIVATE KEY", der, []byte("secret"), x509.PEMCipherAES128)) //nolint:staticcheck // Users have such keys.
	oneLine := strings.NewReplacer("\n", " ").Replace

	for name, configs := range map[string]security.ClientConfigs{
		"JKS": {"ssl.truststore.location": jks, "ssl.keystore.location": jks, "ssl.keystore.password": "sécret", "ssl.key.password": "secret of the clé"},
		"PKCS12": {
			"ssl.truststore.location": file(must(pkcs12.Modern.EncodeTrustStore(ca, "secret"))), "ssl.truststore.password": "secret",
			"ssl.keystore.location": file(must(pkcs12.Modern.Encode(own.PrivateKey, own.Leaf, ca, "secret"))), "ssl.keystore.password": "secret",
		},
		"inline for Java": {
			"ssl.truststore.certificates": oneLine(authority.PEM()), "ssl.keystore.certificate.chain": oneLine(pair.Certificate),
			"ssl.keystore.key": oneLine(string(pem.EncodeToMemory(encrypted))), "ssl.key.password": "secret",
		},
		"inline for librdkafka": {"ssl.ca.pem": authority.PEM(), "ssl.certificate.pem": pair.Certificate, "ssl.key.pem": pair.Key},
		"files of librdkafka": {
			"ssl.ca.location": filepath.Dir(file([]byte(authority.PEM()))), "ssl.certificate.location": file([]byte(pair.Certificate)),
			"ssl.key.location": file(pem.EncodeToMemory(legacy)), "ssl.key.password": "secret",
		},
	} {
		configs["security.protocol"] = "ssl"
		got, err := configs.TLS()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, err := ca[0].Verify(x509.VerifyOptions{Roots: got.RootCAs}); err != nil || !got.Certificates[0].Leaf.Equal(own.Leaf) {
			t.Errorf("%s: other certificates: %v", name, err)
		}
		for config := range configs {
			wrong := maps.Clone(configs)
			wrong[config] = "another secret"
			if _, err := wrong.TLS(); strings.HasSuffix(config, "password") && (err == nil || strings.Contains(err.Error(), "secret")) {
				t.Errorf("%s with a wrong %s: %v", name, config, err)
			}
		}
	}
}

func TestVerifyBroker(t *testing.T) {
	t.Parallel()
	trusted, other := must(security.NewAuthority()), must(security.NewAuthority())
	for i, c := range []struct {
		pair security.KeyPair
		host string
		ok   bool
	}{
		{must(trusted.Issue("kafka")), "kafka", true},
		{must(trusted.Issue("kafka")), "elsewhere", false},
		{must(trusted.Issue("kafka", "elsewhere")), "kafka", false},
		{must(trusted.Issue("kafka", "elsewhere")), "", true},
		{must(other.Issue("kafka")), "kafka", false},
		{must(other.Issue("kafka")), "", false},
	} {
		config := must(trusted.ClientTLS("shop"))
		security.VerifyBroker(config, c.host)
		leaf := must(tls.X509KeyPair([]byte(c.pair.Certificate), []byte(c.pair.Key))).Leaf
		if err := config.VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}}); (err == nil) != c.ok {
			t.Errorf("case %d: %v", i, err)
		}
	}
}

func TestDamagedJKS(t *testing.T) {
	t.Parallel()
	store, stored := keystore.New(), &bytes.Buffer{}
	must(0, store.SetPrivateKeyEntry("shop", keystore.PrivateKeyEntry{
		PrivateKey: []byte("a key"), CertificateChain: []keystore.Certificate{{Type: "X.509", Content: []byte("a certificate")}},
	}, []byte("secret")))
	must(0, store.Store(stored, []byte("secret")))
	// The length of the chain comes before the type of its first certificate. It now asks for 160 GB.
	damaged := bytes.Replace(stored.Bytes(), []byte("\x00\x00\x00\x01\x00\x05X.509"), []byte("\xff\x00\x00\x01\x00\x05X.509"), 1)
	file := filepath.Join(t.TempDir(), "keystore.jks")
	must(0, os.WriteFile(file, damaged, 0o600))

	for _, password := range []string{"secret", ""} {
		_, err := security.ClientConfigs{"security.protocol": "ssl", "ssl.keystore.location": file, "ssl.keystore.password": password}.TLS()
		if err == nil || !strings.Contains(err.Error(), "damaged") {
			t.Errorf("got %v, want an error that calls the store damaged", err)
		}
	}
}
