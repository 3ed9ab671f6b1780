package security_test

import (
	"bytes"
	"testing"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/security"
)

// FuzzMechanisms sends each mechanism up to three tokens, with a byte 0xff between them. Only the
// right password, and a token without a signature, let a client in.
func FuzzMechanisms(f *testing.F) {
	for _, seed := range []string{
		"\x00alice\x00secret", "\x00alice\x00wrong", "n,,n=alice,r=abc\xffc=biws,r=abc,p=AAAA", "n,a=bob,n=alice,r=abc,tokenauth=true",
		"n,,\x01auth=Bearer eyJhbGciOiJub25lIn0.e30.\x01\x01\xff\x01", "n,a=x,\x01a=b\x01auth=Bearer a.b.c\x01c=d\x01\x01",
	} {
		f.Add([]byte(seed))
	}
	credential, err := security.NewCredential(security.ScramSHA256, "secret")
	if err != nil {
		f.Fatal(err)
	}
	issuer, err := security.NewTokenIssuer()
	if err != nil {
		f.Fatal(err)
	}
	plain := security.Plain(func(name string) (string, bool) { return "secret", name == "alice" })
	users := func(_ int8, name string, _ bool) (election.SCRAMCredential, security.Client, bool) {
		return credential, security.User(name), name == "alice"
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		for name, m := range map[string]security.Mechanism{
			"PLAIN": plain, "SCRAM": security.NewScram(security.ScramSHA256, users), "OAUTHBEARER": issuer.NewBearer(true),
		} {
			for _, token := range bytes.SplitN(text, []byte{0xff}, 3) {
				answer, client, err := m.Next(token)
				if err != nil {
					break
				}
				if client != nil && (name == "SCRAM" || name == "PLAIN" && !bytes.Contains(token, []byte("secret"))) {
					t.Fatalf("%s lets %v in with %q", name, client, text)
				}
				if len(answer) > 4096+len(token) {
					t.Fatalf("%s answers %d bytes to %d", name, len(answer), len(token))
				}
			}
		}
	})
}
