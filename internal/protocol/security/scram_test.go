package security_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/security"
)

// TestScramNames logs in with names that SCRAM escapes.
func TestScramNames(t *testing.T) {
	t.Parallel()
	credential := must(security.NewCredential(security.ScramSHA256, "secret"))
	for _, auth := range []scram.Auth{{User: "CN=ann,O=shop"}, {User: "a=2Cb"}} {
		auth.Pass = "secret"
		server := security.NewScram(security.ScramSHA256, func(_ int8, name string, _ bool) (election.SCRAMCredential, security.Client, bool) {
			return credential, security.User(name), name == auth.User
		})
		session, token, err := auth.AsSha256Mechanism().Authenticate(t.Context(), "")
		var client *security.Client
		for err == nil && client == nil {
			if token, client, err = server.Next(token); err == nil {
				_, token, err = session.Challenge(token)
			}
		}
		if err != nil || client.Principal != "User:"+auth.User {
			t.Errorf("%+v: got %v, %v", auth, client, err)
		}
	}
}

func TestScramExplainsTheRepeatedNonceOfOldClients(t *testing.T) {
	t.Parallel()
	credential := must(security.NewCredential(security.ScramSHA256, "secret"))
	for repeated, want := range map[string]bool{"own": true, "": false} {
		server := security.NewScram(security.ScramSHA256, func(int8, string, bool) (election.SCRAMCredential, security.Client, bool) {
			return credential, security.User("ann"), true
		})
		first, _, err := server.Next([]byte("n,,n=ann,r=own"))
		if err != nil {
			t.Fatal(err)
		}
		nonce, _, _ := strings.Cut(strings.TrimPrefix(string(first), "r="), ",")
		_, _, err = server.Next([]byte("c=biws,r=" + repeated + nonce + ",p=AAAA"))
		if err == nil || strings.Contains(err.Error(), "librdkafka") != want {
			t.Errorf("with %q before the nonce: %v", repeated, err)
		}
	}
}
