package security

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"slices"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// The library decrypts only a store with one key, or one with nothing but trusted certificates. keytool also writes stores with
// several keys, with secrets, and with keys that have a password of their own. This file reads each part on its own, and
// packs those with an older encryption than PBES2 into stores that the library accepts. The structures are those of RFC 7292.

var (
	oidData           = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidKeyBag         = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 1}
	oidShroudedKeyBag = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 2}
	oidCertBag        = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 3}
	oidX509           = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 22, 1}
	oidFriendlyName   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 20}
	oidTrusted        = asn1.ObjectIdentifier{2, 16, 840, 1, 113894, 746875, 1, 1}
	oidSHA256         = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 1}

	errNoStore = errors.New("the file has another format, or is damaged")
)

type pfx struct {
	Version  int
	AuthSafe typedBytes
	MacData  struct {
		Mac struct {
			Algorithm pkix.AlgorithmIdentifier
			Digest    []byte
		}
		Salt []byte
	} `asn1:"optional"`
}

// typedBytes is a ContentInfo that is not encrypted, or a CertBag.
type typedBytes struct {
	Type  asn1.ObjectIdentifier
	Bytes []byte `asn1:"tag:0,explicit"`
}

// encryptedContent is a ContentInfo that is encrypted with PBES2.
type encryptedContent struct {
	Type asn1.ObjectIdentifier
	Data struct {
		Version int
		Info    struct {
			Type       asn1.ObjectIdentifier
			Encryption pbes2
			Bytes      []byte `asn1:"tag:0"`
		}
	} `asn1:"tag:0,explicit"`
}

type safeBag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"tag:0,explicit"`
	Attributes []struct {
		Type   asn1.ObjectIdentifier
		Values asn1.RawValue
	} `asn1:"set,optional"`
}

// attribute returns the encoded values of an attribute, or nil.
func (b safeBag) attribute(kind asn1.ObjectIdentifier) []byte {
	for _, a := range b.Attributes {
		if a.Type.Equal(kind) {
			return a.Values.Bytes
		}
	}
	return nil
}

func (s *store) readPKCS12(data []byte, password, keyPassword string) error {
	var file pfx
	rest, err := asn1.Unmarshal(data, &file)
	if err != nil {
		return errNoStore
	}
	data = data[:len(data)-len(rest)] // Java ignores the rest too.
	key, first, others, err := pkcs12.DecodeChain(data, password)
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return err
	}
	unread := s.readParts(file, password, keyPassword)
	if err == nil { // The library also knows the ways of other tools, such as another form of the empty password.
		s.certificates = append(append(s.certificates, first), others...)
		s.keys = []storedKey{{key: key}}
		return nil
	}
	if unread != nil {
		if s.certificates, err = pkcs12.DecodeTrustStore(data, password); err != nil {
			return explainEncryption(unread)
		}
	}
	return nil
}

// readParts reads the certificates of a store, and then each key.
func (s *store) readParts(file pfx, password, keyPassword string) error {
	var contents []asn1.RawValue
	if _, err := asn1.Unmarshal(file.AuthSafe.Bytes, &contents); err != nil {
		return errNoStore
	}
	var keys []safeBag
	var trusted [][]byte
	for _, c := range contents {
		bags, err := openContent(c, password)
		if err != nil {
			return err
		}
		for _, bag := range bags {
			var certificate typedBytes
			_, _ = asn1.Unmarshal(bag.Value.Bytes, &certificate) // Its type shows whether it is a certificate.
			switch {
			case bag.Type.Equal(oidShroudedKeyBag), bag.Type.Equal(oidKeyBag):
				keys = append(keys, bag)
			case bag.attribute(oidTrusted) != nil:
				trusted = append(trusted, certificate.Bytes)
			case certificate.Type.Equal(oidX509):
				s.addCertificate(certificate.Bytes)
			}
		}
	}
	s.addTrusted(trusted)
	for _, bag := range keys {
		var k storedKey
		_, _ = asn1.Unmarshal(bag.attribute(oidFriendlyName), &k.alias) // A key works without a name too.
		k.key, k.err = s.openKey(bag, keyPassword)
		s.keys = append(s.keys, k)
	}
	s.keys = inJavaOrder(s.keys)
	return nil
}

// openContent returns the bags in a ContentInfo. With an older encryption, it finds only certificates, without their attributes.
func openContent(c asn1.RawValue, password string) (bags []safeBag, err error) {
	var plain typedBytes
	var encrypted encryptedContent
	if parses(c.FullBytes, &plain) && parses(plain.Bytes, &bags) {
		return bags, nil
	}
	if info := &encrypted.Data.Info; parses(c.FullBytes, &encrypted) && parses(info.Encryption.decrypt(info.Bytes, password), &bags) {
		return bags, nil
	}
	anyKey, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	_, first, others, err := pkcs12.DecodeChain(pack(password, c, content(newBag(oidKeyBag, anyKey))), password)
	if err != nil {
		return nil, err
	}
	return lists.Map(slices.Insert(others, 0, first), certificateBag), nil
}

func (s *store) openKey(bag safeBag, password string) (crypto.PrivateKey, error) {
	var encrypted struct {
		Encryption pbes2
		Bytes      []byte
	}
	if parses(bag.Value.Bytes, &encrypted) && encrypted.Encryption.isKnown() {
		if der := encrypted.Encryption.decrypt(encrypted.Bytes, password); der != nil {
			return parseKey(der)
		}
		return nil, errKeyPassword
	}
	if len(s.certificates) == 0 { // The library needs one, though not that of the key.
		return nil, cmp.Or(s.unreadable, errNoCertificate)
	}
	key, _, err := pkcs12.Decode(pack(password, content(bag, certificateBag(s.certificates[0]))), password)
	return key, explainKey(err)
}

func parses(der []byte, value any) bool {
	_, err := asn1.Unmarshal(der, value)
	return err == nil
}

func certificateBag(c *x509.Certificate) safeBag {
	return newBag(oidCertBag, marshal(typedBytes{oidX509, c.Raw}))
}

func newBag(kind asn1.ObjectIdentifier, value []byte) safeBag {
	return safeBag{Type: kind, Value: asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Bytes: value}}
}

func content(bags ...safeBag) asn1.RawValue {
	return asn1.RawValue{FullBytes: marshal(typedBytes{oidData, marshal(bags)})}
}

// pack returns a store for the library, which insists on a MAC. The store stays in memory, so the key of the MAC is derived in
// the simplest way that appendix B.2 allows: in one round, and without salt.
func pack(password string, contents ...asn1.RawValue) []byte {
	const macPurpose, block = 3, sha256.BlockSize
	wide := inUTF16(password + "\x00")
	wholeBlocks := (len(wide) + block - 1) / block * block
	key := sha256.Sum256(slices.Concat(bytes.Repeat([]byte{macPurpose}, block), bytes.Repeat(wide, block)[:wholeBlocks]))

	file := pfx{Version: 3, AuthSafe: typedBytes{oidData, marshal(contents)}}
	mac := hmac.New(sha256.New, key[:])
	mac.Write(file.AuthSafe.Bytes)
	file.MacData.Mac.Algorithm.Algorithm = oidSHA256
	file.MacData.Mac.Digest = mac.Sum(nil)
	return marshal(file)
}

func marshal(value any) []byte {
	der, _ := asn1.Marshal(value) // The library refuses a store that lacks a part.
	return der
}
