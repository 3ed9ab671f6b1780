package security

import (
	"bytes"
	"cmp"
	"crypto/sha1"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

const (
	jksMagic = "\xfe\xed\xfe\xed"
	jksSalt  = "Mighty Aphrodite"
)

// store is the content of a key store or a trust store. The certificates of the key come first.
type store struct {
	KeyPair
	wasPEM bool
}

// readStore reads ssl.keystore or ssl.truststore from a file, or else from inline. The content decides the format:
// keytool writes PKCS12 into files named .jks, and Java reads them.
func readStore(name, file, inline, password, keyPassword string) (s store, err error) {
	data := []byte(inline)
	if file != "" {
		if data, err = os.ReadFile(file); err != nil {
			return s, fmt.Errorf("%w: %s.location: %w", ErrTLS, name, err)
		}
	}
	switch s.wasPEM = pemBlock.Match(data); {
	case s.wasPEM:
		err = s.readPEM(string(data), []byte(keyPassword))
	case bytes.HasPrefix(data, []byte(jksMagic)):
		err = s.readJKS(data, password, []byte(cmp.Or(keyPassword, password)))
	default:
		err = s.readPKCS12(data, password)
	}
	if err != nil {
		err = fmt.Errorf("%w: %[2]s.location must be a store in PEM, PKCS12 or JKS format that %[2]s.password opens: %w", ErrTLS, name, err)
	}
	return s, err
}

var (
	errKeyPassword = errors.New("ssl.key.password does not decrypt the key")
	errJKSDigest   = errors.New("the password is wrong, or the store is damaged")
)

// pemBlock also matches a block in one line, which is what continued lines of a properties file give.
var pemBlock = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END [A-Z0-9 ]+-----`)

func (s *store) readPEM(text string, keyPassword []byte) (err error) {
	for _, m := range pemBlock.FindAllStringSubmatch(text, -1) {
		der, _ := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(m[2]), "")) // parsing finds damage
		switch block, _ := pem.Decode([]byte(m[0])); {
		case m[1] == "CERTIFICATE":
			s.Certificate += encode(m[1], der)
		case m[1] == "ENCRYPTED PRIVATE KEY":
			key, _ := pkcs8.ParsePKCS8PrivateKey(der, keyPassword)
			err = s.setKey(x509.MarshalPKCS8PrivateKey(key))
		case block != nil && block.Headers["DEK-Info"] != "":
			err = s.setKey(x509.DecryptPEMBlock(block, keyPassword)) //nolint:staticcheck // OpenSSL 1 writes such keys.
		case strings.HasSuffix(m[1], "PRIVATE KEY"):
			err = s.setKey(der, nil)
		}
	}
	return err
}

// setKey takes the result of decrypting a key.
func (s *store) setKey(der []byte, err error) error {
	if err != nil {
		return errKeyPassword
	}
	s.Key = encode("PRIVATE KEY", der)
	return nil
}

func (s *store) readJKS(data []byte, password string, keyPassword []byte) (err error) {
	// Without a password, Java does not check the digest that follows the entries.
	if password != "" && !hasJKSDigest(data, password) {
		return errJKSDigest
	}
	jks := keystore.New(keystore.WithOrderedAliases())
	if err := jks.Load(bytes.NewReader(data), []byte(password)); err != nil && (password != "" || len(jks.Aliases()) == 0) {
		return err
	}
	var others string
	for _, alias := range jks.Aliases() {
		if entry, notTrusted := jks.GetTrustedCertificateEntry(alias); notTrusted == nil {
			others += encode("CERTIFICATE", entry.Certificate.Content)
		} else if s.Certificate == "" {
			chain, _ := jks.GetPrivateKeyEntryCertificateChain(alias)
			for _, c := range chain {
				s.Certificate += encode("CERTIFICATE", c.Content)
			}
			key, locked := jks.GetPrivateKeyEntry(alias, keyPassword)
			err = s.setKey(key.PrivateKey, locked)
		}
	}
	s.Certificate += others
	return err
}

// hasJKSDigest reports whether a store has the digest of its content and password. The library checks that only after it
// has allocated as much memory as the store asks for, which a damaged one can make fatal.
func hasJKSDigest(data []byte, password string) bool {
	digest := sha1.New()
	for _, b := range []byte(password) {
		digest.Write([]byte{0, b})
	}
	digest.Write([]byte(jksSalt))
	for i := range data { // Java ignores whatever follows the digest.
		if bytes.HasPrefix(data[i:], digest.Sum(nil)) {
			return true
		}
		digest.Write(data[i : i+1])
	}
	return false
}

func (s *store) readPKCS12(data []byte, password string) error {
	key, own, others, err := pkcs12.DecodeChain(data, password)
	if err == nil {
		s.Certificate, err = encode("CERTIFICATE", own.Raw), s.setKey(x509.MarshalPKCS8PrivateKey(key))
	} else if trusted, notTrustStore := pkcs12.DecodeTrustStore(data, password); notTrustStore == nil {
		others, err = trusted, nil
	}
	for _, c := range others {
		s.Certificate += encode("CERTIFICATE", c.Raw)
	}
	return err
}
