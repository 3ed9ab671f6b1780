package mini_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/minikafka/minikafka"
)

func TestUnsignedTokensNeedTheUsersOwnConfig(t *testing.T) {
	t.Parallel()
	encode := base64.RawURLEncoding.EncodeToString
	unsigned := encode([]byte(`{"alg":"none"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":"admin","exp":%d}`, time.Now().Add(time.Hour).Unix())) + "."
	for config, want := range map[string]error{
		"sasl.enabled.mechanisms":                              nil,
		"listener.name.sasl_plaintext.sasl.enabled.mechanisms": nil,
		"listener.name.other.sasl.enabled.mechanisms":          kerr.SaslAuthenticationFailed,
		"": kerr.SaslAuthenticationFailed,
	} {
		options := []minikafka.Option{minikafka.Brokers(1), minikafka.User("alice", "secret")}
		if config != "" {
			options = append(options, minikafka.Config(config, "PLAIN,OAUTHBEARER"))
		}
		c := minikafka.Start(t, options...)
		c.AddBroker()
		for _, address := range c.Addrs() {
			if err := logInWith(t, address, unsigned); !errors.Is(err, want) {
				t.Errorf("with the config %q, an unsigned token gets %v, want %v", config, err, want)
			}
			if err := logInWith(t, address, c.OAuthToken("alice", time.Hour)); err != nil {
				t.Errorf("with the config %q, a signed token gets %v", config, err)
			}
		}
	}
}

func logInWith(t *testing.T, address, token string) error {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.SASL(oauth.Auth{Token: token}.AsMechanism()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err = client.Ping(ctx); err != nil && strings.Contains(err.Error(), "unexpected data in oauth response") { // franz-go has no type for the refusal.
		return kerr.SaslAuthenticationFailed
	}
	return err
}
