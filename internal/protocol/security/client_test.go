package security_test

import (
	"context"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

func TestClientSASL(t *testing.T) {
	t.Parallel()
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	for _, c := range []struct{ mechanism, jaas, token string }{
		{"PLAIN", module + `username="alice" password="secret";`, "\x00alice\x00secret"},
		{"PLAIN", module + `password='a;"b' username = alice ;`, "\x00alice\x00a;\"b"},
		{"PLAIN", module + `username="a" password="\"\\\$=";`, "\x00a\x00\"\\$="},
		{"SCRAM-SHA-256", module + `username="alice" password="secret" tokenauth="true";`, "n,,n=alice,"},
		{"SCRAM-SHA-512", module + `username="alice" password="secret";`, "n,,n=alice,"},
		{"SCRAM-SHA-1", "", ""},
		{"PLAIN", module + `username="alice";`, ""},
		{"OAUTHBEARER", module, ""},
	} {
		configs := security.ClientConfigs{"security.protocol": "sasl_plaintext", "sasl.mechanism": c.mechanism, "sasl.jaas.config": c.jaas}
		m, err := configs.SASL()
		if c.token == "" {
			if err == nil {
				t.Errorf("%+v was accepted", c)
			}
			continue
		}
		if err != nil {
			t.Errorf("%+v: %v", c, err)
			continue
		}
		_, token, err := m.Authenticate(context.Background(), "")
		if err != nil || m.Name() != c.mechanism || !strings.HasPrefix(string(token), c.token) {
			t.Errorf("%+v: %s, %q, %v", c, m.Name(), token, err)
		}
	}
}

// A properties file keeps the white space at the end of a line, and Kafka's clients ignore it.
func TestClientIgnoresWhiteSpaceAroundValues(t *testing.T) {
	t.Parallel()
	configs := security.ClientConfigs{
		"security.protocol": "SASL_SSL ", "sasl.mechanism": "PLAIN\t", "sasl.username": "alice", "sasl.password": "secret ",
		"enable.ssl.certificate.verification": "false ",
	}
	if c, err := configs.TLS(); err != nil || !c.InsecureSkipVerify {
		t.Errorf("TLS returns %+v, %v", c, err)
	}
	m, err := configs.SASL()
	if err != nil {
		t.Fatal(err)
	}
	if _, token, _ := m.Authenticate(t.Context(), ""); string(token) != "\x00alice\x00secret " {
		t.Errorf("the token is %q, want the password as it is", token)
	}
}
