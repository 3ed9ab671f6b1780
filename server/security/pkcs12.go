package security

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"
	"unicode/utf16"

	"software.sslmate.com/src/go-pkcs12"
)

// The library decrypts only a store with one key, or one with nothing but trusted certificates. keytool also writes stores with
// several keys, with secrets, and with keys that have a password of their own. This file splits those into stores that the
// library accepts. The structures are those of RFC 7292.

var (
	oidData           = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidKeyBag         = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 1}
	oidShroudedKeyBag = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 2}
	oidCertBag        = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 3}
	oidX509           = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 22, 1}
	oidFriendlyName   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 20}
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

type safeBag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"tag:0,explicit"`
	Attributes []struct {
		Type   asn1.ObjectIdentifier
		Values asn1.RawValue
	} `asn1:"set,optional"`
}

func (b safeBag) alias() (name string) {
	for _, a := range b.Attributes {
		if a.Type.Equal(oidFriendlyName) {
			_, _ = asn1.Unmarshal(a.Values.Bytes, &name) // A key works without a name too.
		}
	}
	return name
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
	} else if err == nil {
		s.certificates = append([]*x509.Certificate{first}, others...)
		s.keys = []storedKey{{key: key}}
		return nil
	}
	if s.certificates, err = pkcs12.DecodeTrustStore(data, password); err == nil {
		return nil
	}
	return s.readSplit(file, password, keyPassword)
}

// readSplit reads the certificates of a store, and then each key on its own.
func (s *store) readSplit(file pfx, password, keyPassword string) error {
	secrets, contents, err := file.split()
	if err != nil {
		return err
	}
	if len(secrets) == 0 {
		s.certificates, err = pkcs12.DecodeTrustStore(pack(password, contents...), password)
		return err
	}
	anyKey, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	_, first, others, err := pkcs12.DecodeChain(pack(password, append(contents, content(newBag(oidKeyBag, anyKey)))...), password)
	if err != nil {
		return err
	}
	s.certificates = append([]*x509.Certificate{first}, others...)
	anyCertificate := newBag(oidCertBag, marshal(typedBytes{oidX509, first.Raw}))
	for _, bag := range secrets {
		if !bag.Type.Equal(oidShroudedKeyBag) && !bag.Type.Equal(oidKeyBag) {
			continue
		}
		key, _, err := pkcs12.Decode(pack(keyPassword, content(bag, anyCertificate)), keyPassword)
		s.keys = append(s.keys, storedKey{alias: bag.alias(), key: key, err: explainKey(err)})
	}
	return nil
}

// split returns the bags with keys and other secrets, and the remaining contents, which may be encrypted.
func (file pfx) split() (secrets []safeBag, rest []asn1.RawValue, err error) {
	var contents []asn1.RawValue
	if _, err := asn1.Unmarshal(file.AuthSafe.Bytes, &contents); err != nil {
		return nil, nil, errNoStore
	}
	for _, c := range contents {
		var plain typedBytes
		if _, encrypted := asn1.Unmarshal(c.FullBytes, &plain); encrypted != nil {
			rest = append(rest, c)
			continue
		}
		var bags, certificates []safeBag
		if _, err := asn1.Unmarshal(plain.Bytes, &bags); err != nil {
			return nil, nil, errNoStore
		}
		for _, bag := range bags {
			if bag.Type.Equal(oidCertBag) {
				certificates = append(certificates, bag)
			} else {
				secrets = append(secrets, bag)
			}
		}
		if len(certificates) > 0 {
			rest = append(rest, content(certificates...))
		}
	}
	return secrets, rest, nil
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
	wide, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(password+"\x00")))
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
