// Package formats_test compares minikafka's readers of Java's file formats with Java's own tools.
package formats_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/command/properties"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestPropertiesAsJavaReadsThem(t *testing.T) {
	t.Parallel()
	install.Need(t, "java", "javac")
	dir, random := t.TempDir(), seed.Rand(t)
	file := func(text string) string {
		path := filepath.Join(dir, fmt.Sprint(random.Uint64()))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	pieces := []string{
		"a", "n", "t", "u", "0", "=", ":", " ", "\t", "\f", "\v", "#", "!", `\`, `\\`, "\n", "\r", "\r\n", "\\\n", "\\\r\n",
		"\xe4", `\u00E4`, "x" + escape.Property(" 🔑\n\\"),
	}
	texts := make([]string, 5000)
	var all strings.Builder
	for i := range texts {
		for range random.IntN(30) {
			texts[i] += pieces[random.IntN(len(pieces))]
		}
		// If a file ends with a line of one backslash, Java makes up an empty key, or not, by the kind of line end.
		if last := strings.TrimRight(texts[i], "\r\n"); strings.HasSuffix(last, `\`) {
			texts[i] += `z\`
		}
		fmt.Fprintf(&all, "%x\n", texts[i])
	}
	install.Output(t, "javac", "-Xlint:all", "-Werror", "-d", dir, "testdata/Load.java")
	want := strings.Split(install.Output(t, "java", "-cp", dir, "Load", file(all.String())), "\n")
	for i, text := range texts {
		read, err := properties.Read(file(text))
		var pairs []string
		for key, value := range read {
			pairs = append(pairs, fmt.Sprintf("%x=%x", key, value))
		}
		if slices.Sort(pairs); err != nil {
			pairs = []string{"error"}
		}
		if fmt.Sprint(pairs) != strings.TrimSpace(want[i]) {
			t.Errorf("%q: %v, but Java reads %s", text, pairs, want[i])
		}
	}
}

// TestStoresOfKeytool uses one store for both ends. Its certificate names the host only as its common name.
func TestStoresOfKeytool(t *testing.T) {
	t.Parallel()
	install.Need(t, "keytool")
	for _, kind := range []string{"JKS", "PKCS12"} {
		store := filepath.Join(t.TempDir(), "store.jks")
		install.Output(t, "keytool", "-genkeypair", "-keyalg", "RSA", "-dname", "CN=127.0.0.1", "-storetype", kind,
			"-keystore", store, "-storepass", "secret", "-keypass", "secret")
		configs := security.ClientConfigs{
			"ssl.keystore.location": store, "ssl.keystore.password": "secret", "ssl.truststore.location": store, "ssl.truststore.password": "secret",
		}
		options := []minikafka.Option{minikafka.TLS(), minikafka.Config("ssl.client.auth", "required")}
		for name, value := range configs {
			options = append(options, minikafka.Config(name, value))
		}
		c := minikafka.Start(t, options...)
		configs["security.protocol"] = "SSL"
		encryption, err := configs.TLS()
		if err != nil {
			t.Fatal(err)
		}
		minikafka.ConnectWith(t, cluster.ProxyConfig{To: c.Addrs(), TLS: encryption}).CreateTopic("orders", 1)
		if !slices.Contains(c.Unchecked().Topics(), "orders") {
			t.Errorf("%s: the proxy's request did not arrive", kind)
		}
	}
}
