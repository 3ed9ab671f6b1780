package security_test

import (
	"encoding/base64"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

// The unsigned tokens of Java's clients and of librdkafka have times with milliseconds.
func TestATokenIsValidToTheMillisecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		issuer, err := security.NewTokenIssuer()
		if err != nil {
			t.Fatal(err)
		}
		logIn := func(claims string) *security.Client {
			encode := base64.RawURLEncoding.EncodeToString
			token := encode([]byte(`{"alg":"none"}`)) + "." + encode([]byte(claims)) + "."
			_, client, _ := issuer.NewBearer(true).Next([]byte("n,,\x01auth=Bearer " + token + "\x01\x01"))
			return client
		}
		if logIn(`{"sub":"alice"}`) != nil {
			t.Error("a token without an expiry is accepted")
		}
		const claims = `{"sub":"alice","iat":9.466848E8,"exp":9.466848019E8}` // The clock of a bubble begins at iat.
		time.Sleep(1899 * time.Millisecond)
		if client := logIn(claims); client == nil || time.Until(client.Expires) != time.Millisecond {
			t.Errorf("a millisecond before the expiry, the client is %+v", client)
		}
		time.Sleep(time.Millisecond)
		if logIn(claims) != nil {
			t.Error("an expired token is accepted")
		}
	})
}
