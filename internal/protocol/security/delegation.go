package security

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha512"
	"encoding/base64"
)

// NewTokenID returns the id of a new delegation token.
func NewTokenID() string {
	id := make([]byte, 16)
	_, _ = rand.Read(id) // never fails
	return base64.RawURLEncoding.EncodeToString(id)
}

// TokenHMAC is the secret of a delegation token, made with the brokers' key
// (DelegationTokenManager.createHmac).
func TokenHMAC(key, id string) []byte {
	mac := hmac.New(sha512.New, []byte(key))
	_, _ = mac.Write([]byte(id))
	return mac.Sum(nil)
}
