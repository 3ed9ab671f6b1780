package security

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/youmark/pkcs8"

	"github.com/minikafka/minikafka/internal/base/limits"
)

// store is the content of a key store or a trust store.
type store struct {
	keys         []storedKey
	certificates []*x509.Certificate
	unparsed     [][]byte // certificates that Go cannot read
	unreadable   error    // of the first of those
	wasPEM       bool
	wasJKS       bool
}

func (s *store) addCertificate(der []byte) {
	if c, err := x509.ParseCertificate(der); err != nil {
		s.unparsed = append(s.unparsed, der)
		s.unreadable = cmp.Or(s.unreadable, err)
	} else {
		s.certificates = append(s.certificates, c)
	}
}

// addTrusted adds the certificates that belong to no key, if Go can read them. They must come last, because one of them may be
// an earlier certificate of a key.
func (s *store) addTrusted(certificates [][]byte) {
	for _, der := range certificates {
		if c, err := x509.ParseCertificate(der); err == nil {
			s.certificates = append(s.certificates, c)
		}
	}
}

// addKey takes the result of decrypting a key.
func (s *store) addKey(alias string, der []byte, locked error) {
	k := storedKey{alias: alias, err: errKeyPassword}
	if locked == nil {
		k.key, k.err = parseKey(der)
	}
	s.keys = append(s.keys, k)
}

// readStore reads ssl.keystore or ssl.truststore from a file, or else from inline. The content decides the format:
// keytool writes PKCS12 into files named .jks, and Java reads them.
func readStore(name, file, inline, password, keyPassword string) (s store, err error) {
	data := []byte(inline)
	if file != "" {
		if data, err = limits.ReadSmallFile(file); err != nil {
			return s, fmt.Errorf("%w: %s.location: %w", ErrTLS, name, err)
		}
	}
	switch s.wasPEM = pemBlock.Match(data); {
	case s.wasPEM:
		s.readPEM(string(data), keyPassword)
	case bytes.HasPrefix(data, []byte(jksMagic)):
		s.wasJKS = true
		err = s.readJKS(data, password, cmp.Or(keyPassword, password))
	default:
		err = s.readPKCS12(data, password, cmp.Or(keyPassword, password))
	}
	if err != nil {
		err = fmt.Errorf("%w: %[2]s.location must be a store in PEM, PKCS12 or JKS format that %[2]s.password opens: %w", ErrTLS, name, err)
	}
	return s, err
}

// pemBlock also matches a block in one line, which is what continued lines of a properties file give.
var pemBlock = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END [A-Z0-9 ]+-----`)

// readPEM reads the certificates, and then the last key.
func (s *store) readPEM(text, keyPassword string) {
	var key []string
	for _, m := range pemBlock.FindAllStringSubmatch(text, -1) {
		if m[1] == "CERTIFICATE" {
			s.addCertificate(decodePEMBody(m[2]))
		} else if strings.HasSuffix(m[1], "PRIVATE KEY") {
			key = m
		}
	}
	if key == nil {
		return
	}
	kind, der := key[1], decodePEMBody(key[2])
	switch block, _ := pem.Decode([]byte(key[0])); {
	case kind == "DSA PRIVATE KEY":
		s.keys = []storedKey{{err: unusableKey("a DSA key")}}
	case kind == "ENCRYPTED PRIVATE KEY":
		opened, err := s.openPEMKey(der, keyPassword)
		s.keys = []storedKey{{key: opened, err: err}}
	case block != nil && block.Headers["DEK-Info"] != "":
		plain, locked := x509.DecryptPEMBlock(block, []byte(keyPassword)) //nolint:staticcheck // OpenSSL 1 writes such keys.
		s.addKey("", plain, locked)
	default:
		s.addKey("", der, nil)
	}
}

func decodePEMBody(text string) []byte {
	der, _ := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), "")) // parsing finds damage
	return der
}

// openPEMKey decrypts a key in the format PKCS8. Only the library pkcs8 knows scrypt and PBES2 with 3DES, and only
// [store.openKey] knows the encryptions of PKCS12 and the rarer hashes.
func (s *store) openPEMKey(der []byte, password string) (crypto.PrivateKey, error) {
	key, refusal := pkcs8.ParsePKCS8PrivateKey(der, []byte(password))
	if refusal == nil {
		return key, nil
	}
	key, err := s.openKey(newBag(oidShroudedKeyBag, der), password)
	switch {
	case !errors.Is(err, errStoreEncryption):
		return key, err
	case password == "":
		return nil, errKeyPassword
	case strings.HasSuffix(refusal.Error(), "incorrect password"): // The library does not tell these causes apart.
		return nil, fmt.Errorf("%w, or it is not an RSA, EC or Ed25519 key", errKeyPassword)
	default:
		return nil, errors.New("the encryption of the key is not supported: convert it with openssl pkcs8 -topk8 -v2 aes256 " +
			"(with OpenSSL 3, add -provider legacy -provider default)")
	}
}
