package security

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"crypto/x509/pkix"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kbin"
)

// This file reads Java's format JKS. The library keystore-go cannot, if keytool has had a password with a letter such as č.

const (
	jksMagic = "\xfe\xed\xfe\xed"
	// jksDigestPhrase stands between the password and the entries in the digest of a store.
	jksDigestPhrase = "Mighty Aphrodite"
)

var errJKSDigest = errors.New("the password is wrong, or the store is damaged")

// jksEntry is a key with its chain, or one trusted certificate.
type jksEntry struct {
	isKey        bool
	encryptedKey []byte
	certificates [][]byte
}

func (s *store) readJKS(data []byte, password, keyPassword string) error {
	r := kbin.Reader{Src: data[len(jksMagic):]}
	entries, err := readJKSEntries(&r)
	if err != nil {
		return err
	}
	fitsDigest := func(password []byte) bool {
		return bytes.HasPrefix(r.Src, sha1Of(password, []byte(jksDigestPhrase), data[:len(data)-len(r.Src)]))
	}
	// Without a password, Java does not check the digest that follows the entries.
	if password != "" && !slices.ContainsFunc(jksPasswords(password), fitsDigest) {
		return errJKSDigest
	}
	var trusted [][]byte
	for _, alias := range slices.Sorted(maps.Keys(entries)) {
		entry := entries[alias]
		if !entry.isKey {
			trusted = append(trusted, entry.certificates...)
			continue
		}
		for _, der := range entry.certificates {
			s.addCertificate(der)
		}
		key, locked := decryptJKSKey(entry.encryptedKey, keyPassword)
		s.addKey(alias, key, locked)
	}
	s.addTrusted(trusted)
	return nil
}

// readJKSEntries returns the entries by their aliases.
func readJKSEntries(r *kbin.Reader) (map[string]jksEntry, error) {
	const keyEntry, trustedEntry = 1, 2
	entries := map[string]jksEntry{}
	hasTypes := r.Int32() > 1 // the version
	for left := r.Uint32(); left > 0 && r.Ok(); left-- {
		kind := r.Int32()
		if kind != keyEntry && kind != trustedEntry {
			return nil, errNoStore
		}
		entry := jksEntry{isKey: kind == keyEntry}
		alias := string(r.Span(int(r.Uint16())))
		r.Int64() // the time
		certificates := uint32(1)
		if entry.isKey {
			entry.encryptedKey = r.Span(int(r.Int32()))
			certificates = r.Uint32()
		}
		for ; certificates > 0 && r.Ok(); certificates-- {
			if hasTypes {
				r.Span(int(r.Uint16()))
			}
			entry.certificates = append(entry.certificates, r.Span(int(r.Int32())))
		}
		entries[alias] = entry
	}
	if !r.Ok() {
		return nil, errNoStore
	}
	return entries, nil
}

// decryptJKSKey opens a key, which is stored between a salt and a digest. It is masked with a chain of hashes
// that begins at the salt (Java's KeyProtector).
func decryptJKSKey(der []byte, password string) ([]byte, error) {
	var encrypted struct {
		Encryption pkix.AlgorithmIdentifier
		Bytes      []byte
	}
	if !parses(der, &encrypted) || len(encrypted.Bytes) < 2*sha1.Size {
		return nil, errNoStore
	}
	end := len(encrypted.Bytes) - sha1.Size
	salt, masked, digest := encrypted.Bytes[:sha1.Size], encrypted.Bytes[sha1.Size:end], encrypted.Bytes[end:]
	for _, encoded := range jksPasswords(password) {
		key := bytes.Clone(masked)
		mask := salt
		for part := range slices.Chunk(key, sha1.Size) {
			mask = sha1Of(encoded, mask)
			subtle.XORBytes(part, part, mask)
		}
		if bytes.Equal(sha1Of(encoded, key), digest) {
			return key, nil
		}
	}
	return nil, errKeyPassword
}

// jksPasswords returns a password as Java encodes it, and as keystore-go does, which takes each byte for a character.
func jksPasswords(password string) [][]byte {
	var widened []byte
	for _, b := range []byte(password) {
		widened = append(widened, 0, b)
	}
	return [][]byte{inUTF16(password), widened}
}

func inUTF16(text string) []byte {
	encoded, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(text))) // The type has a fixed size.
	return encoded
}

func sha1Of(parts ...[]byte) []byte {
	sum := sha1.Sum(slices.Concat(parts...))
	return sum[:]
}
