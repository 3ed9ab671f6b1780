package mini

import (
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// clientFiles has a template for each file that [Cluster.ClientFiles] writes. It is parsed on use, so
// that a test that writes no such files does not link text/template.
const clientFiles = `bootstrap.servers={{.Bootstrap}}
security.protocol={{.Protocol}}
{{- if .UsesCA}}
ssl.truststore.type=PEM
ssl.truststore.location={{java .Dir}}/ca.pem
{{- end}}{{if .UsesKey}}
ssl.keystore.type=PEM
ssl.keystore.location={{java .Dir}}/client.pem
{{- end}}{{if .User}}
sasl.mechanism={{.Mechanism}}
sasl.jaas.config=org.apache.kafka.common.security.{{if eq .Mechanism "PLAIN"}}plain.Plain{{else}}scram.Scram{{end}}LoginModule required username={{jaas .User}} password={{jaas .Password}};
{{- end}}
{{define "librdkafka.properties"}}bootstrap.servers={{.Bootstrap}}
security.protocol={{.Protocol}}
{{- if .UsesCA}}
ssl.ca.location={{.Dir}}/ca.pem
{{- end}}{{if .UsesKey}}
ssl.certificate.location={{.Dir}}/client.pem
ssl.key.location={{.Dir}}/client.pem
{{- end}}{{if .User}}
sasl.mechanism={{.Mechanism}}
{{verbatim "sasl.username" .User}}
{{verbatim "sasl.password" .Password}}
{{- end}}
{{end}}{{define "kafka-python.json"}}{
  "bootstrap_servers": {{json .Bootstrap}},
  {{- if .UsesCA}}
  "ssl_cafile": {{print .Dir "/ca.pem" | json}},
  {{- end}}{{if .UsesKey}}
  "ssl_certfile": {{print .Dir "/client.pem" | json}},
  "ssl_keyfile": {{print .Dir "/client.pem" | json}},
  {{- end}}{{if .User}}
  "sasl_mechanism": "{{.Mechanism}}",
  "sasl_plain_username": {{json .User}},
  "sasl_plain_password": {{json .Password}},
  {{- end}}
  "security_protocol": "{{.Protocol}}"
}
{{end}}{{define "kafkajs.json"}}{
  {{- if .UsesCA}}
  "ssl": {"ca": {{json .CA}}{{if .Key}}, "cert": {{json .Certificate}}, "key": {{json .Key}}{{end}}},
  {{- end}}{{if .User}}
  "sasl": {"mechanism": "{{lower .Mechanism}}", "username": {{json .User}}, "password": {{json .Password}}},
  {{- end}}
  "brokers": [{{range $i, $a := .Addrs}}{{if $i}}, {{end}}"{{$a}}"{{end}}]
}
{{end}}{{define "ca.pem"}}{{.CA}}{{end}}{{define "client.pem"}}{{.Certificate}}{{.Key}}{{end}}`

// quoting writes text in the formats of clientFiles.
var quoting = template.FuncMap{
	"java": escape.Property, "lower": strings.ToLower,
	"jaas": func(value string) string {
		return escape.Property(`"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(value) + `"`)
	},
	// JSON has the same escapes. In ASCII it also works where Python does not read files as UTF-8.
	"json": func(value string) string {
		return `"` + strings.NewReplacer(`\\`, `\\`, `"`, `\"`, `\u000a`, `\n`).Replace(escape.Property(value)) + `"`
	},
	"verbatim": func(name, value string) string {
		if strings.ContainsAny(value, "\r\n") || value != strings.TrimSpace(value) {
			return "# " + name + " is missing: this format cannot hold line breaks, or blanks at either end"
		}
		return name + "=" + value
	},
}

// ClientFiles implements [cluster.Cluster].
func (c *Cluster) ClientFiles(dir string) error {
	b := c.layout.brokers[0]
	values := configs.BrokerValues{Static: b.Static}.Listener(b.Listeners[0].Name)
	a := access{Addrs: c.Addrs(), Protocol: b.Listeners[0].Protocol, Mechanism: "PLAIN"}
	users := security.PlainUsers(values.Static, b.Users)
	enabled := values.List("sasl.enabled.mechanisms")
	if i := slices.IndexFunc(enabled, func(m string) bool { return strings.HasPrefix(m, "SCRAM") }); i >= 0 && !slices.Contains(enabled, "PLAIN") {
		a.Mechanism = enabled[i]
		users = b.Users
	}
	for _, l := range b.Listeners {
		if !l.Protocol.TLS() {
			continue
		}
		if chains := c.ownChains(b.Static, l.Name); !strings.Contains(a.CA, chains) {
			a.CA += chains
		}
	}
	return a.write(dir, users, c.layout.authority)
}

// ownChains returns the certificates that the user has configured for a listener with TLS, as PEM.
func (c *Cluster) ownChains(static map[string]string, listener string) string {
	const inline = "ssl.keystore.certificate.chain"
	values := configs.BrokerValues{Static: static}.Listener(listener)
	value := func(name string) string { v, _ := values.Value(name); return v }
	common, _ := configs.BrokerValues{Static: static}.Value(inline)
	hasOwnCertificate := c.layout.authority == nil || value("ssl.keystore.location") != "" || value(inline) != common
	own, err := security.ServerTLS(value)
	if err != nil || !hasOwnCertificate {
		return ""
	}
	var chains []byte
	for _, pair := range own.Certificates {
		for _, der := range pair.Certificate {
			chains = append(chains, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
		}
	}
	return string(chains)
}

// access is what a client needs to connect.
type access struct {
	Addrs    []string
	Protocol cluster.Protocol
	// User is empty without SASL, and CA, Certificate and Key if no listener has TLS.
	Mechanism, User, Password, CA string
	security.KeyPair
}

// UsesCA reports whether the configurations name the authority.
func (a access) UsesCA() bool { return a.Protocol.TLS() && a.CA != "" }

// UsesKey reports whether the configurations name the client's certificate.
func (a access) UsesKey() bool { return a.Protocol.TLS() && a.Key != "" }

// WriteClientFiles writes the files of [Cluster.ClientFiles]. authority is nil if the cluster makes
// no certificates.
func WriteClientFiles(dir string, addrs []string, protocol cluster.Protocol, users map[string]string, authority *security.Authority) error {
	if !protocol.TLS() {
		authority = nil
	}
	return access{Addrs: addrs, Protocol: protocol, Mechanism: "PLAIN"}.write(dir, users, authority)
}

func (a access) write(dir string, users map[string]string, authority *security.Authority) error {
	if len(users) > 0 && a.Protocol.SASL() {
		a.User = slices.Min(slices.Collect(maps.Keys(users)))
		a.Password = users[a.User]
	}
	if authority != nil {
		a.CA += authority.PEM()
		var err error
		a.KeyPair, err = authority.Issue("client")
		if err != nil {
			return err
		}
	}
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return fmt.Errorf("minikafka: %w", err)
	}
	values := struct {
		access
		Dir, Bootstrap string
	}{a, filepath.ToSlash(dir), strings.Join(a.Addrs, ",")}
	files := template.Must(template.New("java.properties").Funcs(quoting).Parse(clientFiles))
	for _, t := range files.Templates() {
		var text strings.Builder
		err := t.Execute(&text, values)
		if err == nil && text.Len() > 0 { // a certificate is empty without TLS
			err = a.writeFile(filepath.Join(dir, t.Name()), text.String())
		}
		if err != nil {
			return fmt.Errorf("minikafka: %w", err)
		}
	}
	return nil
}

// writeFile lets only the owner read a file that may have a password or a key.
func (a access) writeFile(path, text string) error {
	_ = os.Remove(path) // it would keep its permissions
	mayHaveSecret := a.Password != "" || a.UsesKey() || text == a.Certificate+a.Key
	if !mayHaveSecret || text == a.CA {
		return os.WriteFile(path, []byte(text), 0o644)
	}
	return os.WriteFile(path, []byte(text), 0o600)
}
