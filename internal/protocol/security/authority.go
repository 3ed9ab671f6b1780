package security

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"time"
)

// Certificates are valid from a day ago, as clocks may differ. Apple's systems refuse a server's
// certificate that is valid for more than 825 days.
const (
	validBefore    = 24 * time.Hour
	validAfter     = 820 * 24 * time.Hour
	authorityValid = 10 * 365 * 24 * time.Hour
)

// Authority signs the certificates of one cluster and its clients.
type Authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// KeyPair is a certificate and its private key, in PEM format.
type KeyPair struct{ Certificate, Key string }

// NewAuthority makes an authority with a key of its own.
func NewAuthority() (*Authority, error) {
	a := &Authority{}
	template := a.template("minikafka authority") // unlike any other name: OpenSSL compares them
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	template.NotAfter = template.NotBefore.Add(authorityValid)
	der, key, err := a.sign(template)
	if err != nil {
		return nil, err
	}
	a.key = key
	a.certificate, err = x509.ParseCertificate(der)
	return a, err
}

// KeepAuthority returns an authority, and its certificate and key as text to store. Given that
// text, it returns the same authority until it expires.
func KeepAuthority(stored string) (*Authority, string, error) {
	pair, _ := tls.X509KeyPair([]byte(stored), []byte(stored))
	if key, ok := pair.PrivateKey.(*ecdsa.PrivateKey); ok && time.Now().Before(pair.Leaf.NotAfter) {
		return &Authority{pair.Leaf, key}, stored, nil
	}
	a, err := NewAuthority()
	if err != nil {
		return nil, "", err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(a.key)
	return a, a.PEM() + encode("PRIVATE KEY", secret), err
}

// Issue makes a certificate for a server, with its hosts, or for a client.
func (a *Authority) Issue(name string, hosts ...string) (KeyPair, error) {
	template := a.template(name)
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, key, err := a.sign(template)
	if err != nil {
		return KeyPair{}, err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return KeyPair{}, fmt.Errorf("security: %w", err)
	}
	return KeyPair{encode("CERTIFICATE", der), encode("PRIVATE KEY", secret)}, nil
}

// Configs are Kafka's configs of a broker with a certificate for these hosts, and on its own for
// localhost. It accepts certificates that the authority has issued.
func (a *Authority) Configs(hosts ...string) (map[string]string, error) {
	pair, err := a.Issue("minikafka", append(hosts, "localhost", "127.0.0.1", "::1")...)
	if err != nil {
		return nil, err
	}
	return map[string]string{
		"ssl.keystore.type": "PEM", "ssl.keystore.certificate.chain": pair.Certificate, "ssl.keystore.key": pair.Key,
		"ssl.truststore.type": "PEM", "ssl.truststore.certificates": a.PEM(),
	}, nil
}

// PEM is the authority's certificate, which clients must trust.
func (a *Authority) PEM() string { return encode("CERTIFICATE", a.certificate.Raw) }

// ClientTLS is the configuration of a client that trusts the authority and has a certificate.
func (a *Authority) ClientTLS(name string) (*tls.Config, error) {
	pair, err := a.Issue(name)
	if err != nil {
		return nil, err
	}
	own, err := tls.X509KeyPair([]byte(pair.Certificate), []byte(pair.Key))
	if err != nil {
		return nil, fmt.Errorf("security: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.certificate)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}, MinVersion: tls.VersionTLS12}, nil
}

func (a *Authority) template(name string) *x509.Certificate {
	now := time.Now()
	serial, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120)) // never fails
	return &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-validBefore), NotAfter: now.Add(validAfter),
	}
}

// sign makes a certificate with a new key. The authority signs its own with that key.
func (a *Authority) sign(template *x509.Certificate) ([]byte, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("security: %w", err)
	}
	parent, signer := a.certificate, a.key
	if parent == nil {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	if err != nil {
		return nil, nil, fmt.Errorf("security: %w", err)
	}
	return der, key, nil
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}
