package main

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestClientFilesHaveCertificatesForEachListener(t *testing.T) {
	t.Parallel()
	authority, err := security.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	inFile, _ := authority.Issue("file", "127.0.0.1", "localhost")
	inline, _ := authority.Issue("inline", "127.0.0.1", "localhost")
	c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Config("ssl.client.auth", "required"),
		minikafka.Config("listener.name.file.ssl.keystore.location", textFile(t, inFile.Certificate+inFile.Key)),
		minikafka.Config("listener.name.inline.ssl.keystore.certificate.chain", inline.Certificate),
		minikafka.Config("listener.name.inline.ssl.keystore.key", inline.Key),
		func(o *cluster.Options) {
			o.Listeners = []cluster.Listener{
				{Name: "INNER", Protocol: cluster.Plaintext},
				{Name: "OUTER", Protocol: cluster.SSL},
				{Name: "FILE", Protocol: cluster.SSL},
				{Name: "INLINE", Protocol: cluster.SSL},
			}
		})
	dir := t.TempDir()
	if err := c.Unchecked().ClientFiles(dir); err != nil {
		t.Fatal(err)
	}
	config, err := security.ClientConfigs{
		"security.protocol": "SSL", "ssl.ca.location": filepath.Join(dir, "ca.pem"), "ssl.keystore.location": filepath.Join(dir, "client.pem"),
	}.TLS()
	if err != nil {
		t.Fatal(err)
	}
	for _, listener := range []string{"OUTER", "FILE", "INLINE"} {
		pingWithTLS(t, c.Broker(0).Addrs()[listener], config)
	}
	if got, _ := os.ReadFile(filepath.Join(dir, "ca.pem")); strings.Count(string(got), "BEGIN CERTIFICATE") != 3 {
		t.Errorf("want the authority and the two certificates of the user, got %s", got)
	}
	plain := "bootstrap.servers=" + c.Bootstrap() + "\nsecurity.protocol=PLAINTEXT\n"
	if got, _ := os.ReadFile(filepath.Join(dir, "java.properties")); string(got) != plain {
		t.Errorf("the config for the first listener is %q, want %q", got, plain)
	}
	if info, _ := os.Stat(filepath.Join(dir, "client.pem")); runtime.GOOS != "windows" && info.Mode() != 0o600 {
		t.Errorf("client.pem has the mode %v", info.Mode())
	}
}

func pingWithTLS(t *testing.T, address string, config *tls.Config) {
	t.Helper()
	if address == "" {
		t.Fatal("the listener has no address")
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DialTLSConfig(config))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.Ping(t.Context()); err != nil {
		t.Errorf("%s: %v", address, err)
	}
}
