package security

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/youmark/pkcs8"

	"github.com/minikafka/minikafka/internal/base/limits"
)

const jksMagic = "\xfe\xed\xfe\xed"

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
		s.readPEM(string(data), []byte(keyPassword))
	case bytes.HasPrefix(data, []byte(jksMagic)):
		s.wasJKS = true
		err = s.readJKS(data, password, []byte(cmp.Or(keyPassword, password)))
	default:
		err = s.readPKCS12(data, password, cmp.Or(keyPassword, password))
	}
	if err != nil {
		err = fmt.Errorf("%w: %[2]s.location must be a store in PEM, PKCS12 or JKS format that %[2]s.password opens: %w", ErrTLS, name, err)
	}
	return s, err
}

var errJKSDigest = errors.New("the password is wrong, or the store is damaged")

// pemBlock also matches a block in one line, which is what continued lines of a properties file give.
var pemBlock = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END [A-Z0-9 ]+-----`)

// readPEM keeps only the last key.
func (s *store) readPEM(text string, keyPassword []byte) {
	for _, m := range pemBlock.FindAllStringSubmatch(text, -1) {
		der, _ := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(m[2]), "")) // parsing finds damage
		switch block, _ := pem.Decode([]byte(m[0])); {
		case m[1] == "CERTIFICATE":
			s.addCertificate(der)
		case m[1] == "DSA PRIVATE KEY":
			s.keys = append(s.keys, storedKey{err: unusableKey("a DSA key")})
		case m[1] == "ENCRYPTED PRIVATE KEY":
			key, err := pkcs8.ParsePKCS8PrivateKey(der, keyPassword)
			if err != nil { // The library does not tell these causes apart.
				err = fmt.Errorf("%w, or it is not an RSA, EC or Ed25519 key", errKeyPassword)
			}
			s.keys = append(s.keys, storedKey{key: key, err: err})
		case block != nil && block.Headers["DEK-Info"] != "":
			plain, locked := x509.DecryptPEMBlock(block, keyPassword) //nolint:staticcheck // OpenSSL 1 writes such keys.
			s.addKey("", plain, locked)
		case strings.HasSuffix(m[1], "PRIVATE KEY"):
			s.addKey("", der, nil)
		}
	}
	s.keys = s.keys[max(0, len(s.keys)-1):]
}

func (s *store) readJKS(data []byte, password string, keyPassword []byte) error {
	if !isWholeJKS(data) {
		return errNoStore
	}
	jks := keystore.New(keystore.WithOrderedAliases())
	// Without a password, Java does not check the digest that follows the entries.
	if err := jks.Load(bytes.NewReader(data), []byte(password)); err != nil && (password != "" || len(jks.Aliases()) == 0) {
		return errJKSDigest
	}
	var trusted [][]byte
	for _, alias := range jks.Aliases() {
		if entry, notTrusted := jks.GetTrustedCertificateEntry(alias); notTrusted == nil {
			trusted = append(trusted, entry.Certificate.Content)
			continue
		}
		chain, _ := jks.GetPrivateKeyEntryCertificateChain(alias)
		for _, c := range chain {
			s.addCertificate(c.Content)
		}
		key, locked := jks.GetPrivateKeyEntry(alias, keyPassword)
		s.addKey(alias, key.PrivateKey, locked)
	}
	s.addTrusted(trusted)
	return nil
}

// isWholeJKS reports whether a store has all that its lengths announce. The library allocates as much memory as the store
// asks for, which a damaged one can make fatal.
func isWholeJKS(data []byte) bool {
	const keyEntry = 1
	r := kbin.Reader{Src: data[len(jksMagic):]}
	hasTypes := r.Int32() > 1 // the version
	for entries := r.Uint32(); entries > 0 && r.Ok(); entries-- {
		kind := r.Int32()
		r.Span(int(r.Uint16())) // the alias
		r.Int64()               // the time
		certificates := uint32(1)
		if kind == keyEntry {
			r.Span(int(r.Int32()))
			certificates = r.Uint32()
		}
		for ; certificates > 0 && r.Ok(); certificates-- {
			if hasTypes {
				r.Span(int(r.Uint16()))
			}
			r.Span(int(r.Int32()))
		}
	}
	return r.Ok()
}
