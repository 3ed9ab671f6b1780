package mini

import (
	"errors"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/cluster"
)

// TestConfigsAboutSecurity refuses only what would admit a client that Kafka turns away.
func TestConfigsAboutSecurity(t *testing.T) {
	t.Parallel()
	const silent, warned, refused = "accepted", "accepted with a warning", "refused"
	const kerberos = "com.sun.security.auth.module.Krb5LoginModule required;"
	for _, row := range []struct{ protocol, configs, want string }{
		{"PLAINTEXT", "ssl.truststore.password=secret", warned},
		{"PLAINTEXT", "ssl.client.auth=required", warned},
		{"PLAINTEXT", "ssl.client.auth=none", silent},
		{"PLAINTEXT", "ssl.cipher.suites=TLS_AES_256_GCM_SHA384", warned},
		{"PLAINTEXT", "sasl.enabled.mechanisms=PLAIN", warned},
		{"PLAINTEXT", "sasl.jaas.config=" + kerberos, warned},
		{"PLAINTEXT", "security.providers=com.example.Provider", silent},
		{"PLAINTEXT", "principal.builder.class=com.example.Builder", refused},
		{"PLAINTEXT", "listener.name.other.principal.builder.class=com.example.Builder", warned},
		{"PLAINTEXT", "create.topic.policy.class.name=com.example.Policy", refused},
		{"PLAINTEXT", protocolMap + "=PLAINTEXT:PLAINTEXT,OUTER:SSL", silent},
		{"PLAINTEXT", protocolMap + "=INNER:PLAINTEXT,OUTER:SSL", warned},
		{"PLAINTEXT", protocolMap + "=OUTER:SSL", refused},
		{"PLAINTEXT", protocolMap + "=INNER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT", refused},
		{"SSL", protocolMap + "=SSL:PLAINTEXT", warned},
		{"SSL", protocolMap + "=SSL:SASL_SSL", refused},
		{"SSL", "ssl.client.auth=required", silent},
		{"SSL", "ssl.cipher.suites=TLS_AES_256_GCM_SHA384", refused},
		{"SSL", "listener.name.ssl.ssl.cipher.suites=TLS_AES_256_GCM_SHA384", refused},
		{"SSL", "listener.name.other.ssl.cipher.suites=TLS_AES_256_GCM_SHA384", warned},
		{"SSL", "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/", warned},
		{"SSL", "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/|ssl.client.auth=required", refused},
		{"SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN,GSSAPI", warned},
		{"SASL_PLAINTEXT", "sasl.jaas.config=" + kerberos, refused},
		{"SASL_PLAINTEXT", "sasl.jaas.config=", silent},
		{"SASL_PLAINTEXT", "listener.name.sasl_plaintext.gssapi.sasl.jaas.config=" + kerberos, warned},
		{"SASL_PLAINTEXT", "listener.name.sasl_plaintext.plain.sasl.server.callback.handler.class=com.example.Ldap", refused},
		{"SASL_PLAINTEXT", "sasl.oauthbearer.token.endpoint.url=https://login.test", silent},
		{"SASL_PLAINTEXT", "sasl.oauthbearer.expected.issuer=login.test", refused},
		{"SASL_PLAINTEXT", "sasl.oauthbearer.expected.issuer=login.test|sasl.enabled.mechanisms=PLAIN", warned},
	} {
		o := cluster.NewOptions()
		o.TLS, o.Configs = row.protocol == "SSL", map[string]string{}
		if row.protocol == "SASL_PLAINTEXT" {
			o.Users = map[string]string{"alice": "secret"}
		}
		for config := range strings.SplitSeq(row.configs, "|") {
			name, value, _ := strings.Cut(config, "=")
			o.Configs[name] = value
		}
		l, err := plan(o)
		if err != nil {
			t.Fatal(err)
		}
		got := silent
		if err = l.checkSecurity(o); errors.Is(err, cluster.ErrOption) {
			got = refused
		} else if len(l.warnings) > 0 {
			got = warned
		}
		if got != row.want || strings.Contains(strings.Join(l.warnings, " "), "secret") {
			t.Errorf("%s with %s is %s, not %s: %v %q", row.protocol, row.configs, got, row.want, err, l.warnings)
		}
	}
}
