package security

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"software.sslmate.com/src/go-pkcs12"
)

// minRSABits is the shortest key that Go and Java use for TLS.
const minRSABits = 1024

var (
	errKeyPassword   = errors.New("ssl.key.password does not decrypt the key")
	errNoKey         = errors.New("the store has no private key: check that it is not the trust store")
	errNoCertificate = errors.New("the store has no valid certificate for the key: add it")
	// errStoreEncryption follows the library's error about an encryption that it lacks.
	errStoreEncryption = errors.New("copy the store with keytool -importkeystore, which uses the default encryption")
)

// storedKey is a private key of a store, or the reason why it cannot be read.
type storedKey struct {
	alias string
	key   crypto.PrivateKey
	err   error
}

func unusableKey(kind string) error {
	return fmt.Errorf("minikafka cannot use %s for TLS: make another key, as with keytool -genkeypair -keyalg RSA -keysize 2048", kind)
}

// unusableKinds are the keys that Go cannot read, by the end of its error.
var unusableKinds = map[string]string{
	"1.2.840.10040.4.1":      "a DSA key",
	"1.2.840.113549.1.1.10":  "an RSASSA-PSS key",
	"1.3.101.113":            "an Ed448 key",
	"unknown elliptic curve": "a key on this elliptic curve",
}

// explainKey names the cause of an error from decrypting and parsing a key, which the libraries report only as text. It keeps nil.
func explainKey(err error) error {
	if err == nil {
		return nil
	}
	for end, kind := range unusableKinds {
		if strings.HasSuffix(err.Error(), end) {
			return unusableKey(kind)
		}
	}
	if strings.Contains(err.Error(), pkcs12.ErrDecryption.Error()) || strings.Contains(err.Error(), "unmarshaling decrypted") {
		return errKeyPassword
	}
	return explainEncryption(err)
}

// explainEncryption adds advice to an error about an encryption that the library lacks.
func explainEncryption(err error) error {
	if strings.HasSuffix(err.Error(), "is not supported") {
		return fmt.Errorf("%w: %w", err, errStoreEncryption)
	}
	return err
}

// parseKey reads a key in the format PKCS8, or in one of the older formats of OpenSSL.
func parseKey(der []byte) (crypto.PrivateKey, error) {
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	key, err := x509.ParsePKCS8PrivateKey(der)
	return key, explainKey(err)
}

// preferredAlgorithms is the order in which the clients of Java and OpenSSL ask for keys.
var preferredAlgorithms = []x509.PublicKeyAlgorithm{x509.ECDSA, x509.Ed25519, x509.RSA}

// pairs returns the usable keys with their certificates, in the order in which Kafka would choose them. It fails if there are none.
// Of a JKS store it returns only the first by alias, because clients may trust no other.
func (s *store) pairs() (pairs []tls.Certificate, err error) {
	for _, k := range s.keys {
		pair, unusable := s.pair(k)
		if unusable == nil {
			pairs = append(pairs, pair)
		} else if k.alias != "" {
			unusable = fmt.Errorf("alias %q: %w", k.alias, unusable)
		}
		err = cmp.Or(err, unusable)
	}
	if len(pairs) == 0 {
		return nil, cmp.Or(err, errNoKey)
	}
	if s.wasJKS {
		return pairs[:1], nil
	}
	slices.SortStableFunc(pairs, func(a, b tls.Certificate) int {
		return slices.Index(preferredAlgorithms, a.Leaf.PublicKeyAlgorithm) - slices.Index(preferredAlgorithms, b.Leaf.PublicKeyAlgorithm)
	})
	return pairs, nil
}

// inJavaOrder sorts keys as a HashMap of their aliases does. Kafka's key manager, SunX509, takes the first of those that fit.
func inJavaOrder(keys []storedKey) []storedKey {
	buckets := 16
	for len(keys) > buckets*3/4 {
		buckets *= 2
	}
	bucket := func(k storedKey) uint32 {
		var hash uint32
		for _, c := range utf16.Encode([]rune(strings.ToLower(k.alias))) {
			hash = 31*hash + uint32(c)
		}
		return (hash ^ hash>>16) % uint32(buckets)
	}
	return slices.SortedStableFunc(slices.Values(keys), func(a, b storedKey) int { return cmp.Compare(bucket(a), bucket(b)) })
}

// pair finds the certificates of a key.
func (s *store) pair(k storedKey) (tls.Certificate, error) {
	if err := cmp.Or(k.err, checkKey(k.key)); err != nil {
		return tls.Certificate{}, err
	}
	public := k.key.(crypto.Signer).Public().(interface{ Equal(crypto.PublicKey) bool })
	own := slices.IndexFunc(s.certificates, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
	if own < 0 {
		return tls.Certificate{}, cmp.Or(s.unreadable, errNoCertificate)
	}
	chain := s.certificates
	if !s.wasPEM {
		chain = s.chainOf(s.certificates[own])
	} else if own > 0 {
		return tls.Certificate{}, errors.New("the certificate of the key is not the first one: move it before its authorities")
	}
	pair := tls.Certificate{PrivateKey: k.key, Leaf: chain[0]}
	for _, c := range chain {
		pair.Certificate = append(pair.Certificate, c.Raw)
	}
	pair.Certificate = append(pair.Certificate, s.unparsed...) // Other clients may need them.
	return pair, nil
}

// checkKey refuses a key with which every handshake would fail.
func checkKey(key crypto.PrivateKey) error {
	switch key := key.(type) {
	case *rsa.PrivateKey:
		if key.N.BitLen() < minRSABits {
			return unusableKey(fmt.Sprintf("an RSA key of %d bits", key.N.BitLen()))
		}
	case *ecdsa.PrivateKey:
		if key.Curve == elliptic.P224() {
			return unusableKey("a key on the curve P-224")
		}
	case crypto.Signer:
	default:
		return unusableKey("a key that cannot sign")
	}
	return nil
}

// chainOf returns a certificate, followed by the authorities in the store that lead to it.
func (s *store) chainOf(own *x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{own}
	for i := 0; i < len(chain); i++ {
		for _, c := range s.certificates {
			if hasIssued(c, chain[i]) && !slices.ContainsFunc(chain, c.Equal) {
				chain = append(chain, c)
			}
		}
	}
	return chain
}

func hasIssued(authority, c *x509.Certificate) bool {
	if len(authority.SubjectKeyId) > 0 && len(c.AuthorityKeyId) > 0 {
		return bytes.Equal(authority.SubjectKeyId, c.AuthorityKeyId)
	}
	if bytes.Equal(c.RawSubject, c.RawIssuer) { // Another certificate of the same name need not be its authority.
		return authority.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
	}
	return strings.EqualFold(authority.Subject.String(), c.Issuer.String())
}
