package security

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/asn1"
	"hash"
)

var (
	pbes2Hashes = map[string]func() hash.Hash{
		"1.2.840.113549.2.7":  sha1.New,
		"1.2.840.113549.2.8":  sha256.New224,
		"1.2.840.113549.2.9":  sha256.New,
		"1.2.840.113549.2.10": sha512.New384,
		"1.2.840.113549.2.11": sha512.New,
		"1.2.840.113549.2.12": sha512.New512_224,
		"1.2.840.113549.2.13": sha512.New512_256,
	}
	aesKeyBytes = map[string]int{"2.16.840.1.101.3.4.1.2": 16, "2.16.840.1.101.3.4.1.42": 32}
)

// pbes2 describes the encryption that keytool calls PBEWithHmacSHA256AndAES_256, and its variants (RFC 8018).
type pbes2 struct {
	Type       asn1.ObjectIdentifier
	Parameters struct {
		Derivation struct {
			Type       asn1.ObjectIdentifier
			Parameters struct {
				Salt     []byte
				Rounds   int
				KeyBytes int `asn1:"optional"`
				Hash     struct{ Type asn1.ObjectIdentifier }
			}
		}
		Cipher struct {
			Type asn1.ObjectIdentifier
			IV   []byte
		}
	}
}

// isKnown reports whether decrypt has the hash and the cipher.
func (p pbes2) isKnown() bool {
	return pbes2Hashes[p.Parameters.Derivation.Parameters.Hash.Type.String()] != nil && aesKeyBytes[p.Parameters.Cipher.Type.String()] > 0
}

// decrypt returns an ASN.1 value without its padding. It returns nil for another encryption, and for a wrong password.
func (p pbes2) decrypt(data []byte, password string) []byte {
	derivation, scheme := p.Parameters.Derivation.Parameters, p.Parameters.Cipher
	newHash, keyBytes := pbes2Hashes[derivation.Hash.Type.String()], aesKeyBytes[scheme.Type.String()]
	if !p.isKnown() || len(scheme.IV) != aes.BlockSize || len(data)%aes.BlockSize != 0 {
		return nil
	}
	key, err := pbkdf2.Key(newHash, password, derivation.Salt, derivation.Rounds, keyBytes)
	if err != nil {
		return nil
	}
	block, _ := aes.NewCipher(key) // The length of the key is valid.
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, scheme.IV).CryptBlocks(plain, data)
	var value asn1.RawValue
	padding, err := asn1.Unmarshal(plain, &value)
	if err != nil || len(padding) == 0 || int(padding[0]) != len(padding) {
		return nil
	}
	return value.FullBytes
}
