package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

func TestProxy(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	p := newPlace(t)
	s := p.start(p.command("proxy", "--to", c.Bootstrap(), "--listen", "127.0.0.1:0"))
	if s.bootstrap == c.Bootstrap() {
		t.Error("clients are told the address of the broker")
	}
	p.must("fault", "add", "--api", "Produce", "--effect", "close-before-work")
	cl, err := kgo.NewClient(kgo.SeedBrokers(s.bootstrap), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if err := cl.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
		t.Error(err)
	}
	p.must("fault", "wait", "1")
	if n := len(c.Records("orders")); n != 1 {
		t.Errorf("%d records, want 1", n)
	}
	if got := p.must("wait", "leader", "orders/0") + p.must("wait", "isr", "orders/0"); !strings.Contains(got, "broker 0 leads orders/0") || !strings.Contains(got, "[0] are in sync") {
		t.Errorf("waiting says %q", got)
	}
	p.must("produce", "orders", "a pen")
	if got := p.must("records", "orders"); got != "a book\na pen\n" {
		t.Errorf("the records are %q", got)
	}
	if got := p.must("status"); !strings.Contains(got, "broker 0      running") || !strings.Contains(got, "0:2") {
		t.Errorf("the status is %s", got)
	}
	// Unlike crash, pause is also refused if the proxy takes a slow broker for one that is down.
	if code, _, stderr := p.run("pause", "0"); code != exitUsage || !strings.Contains(stderr, "run elsewhere") {
		t.Errorf("pause: exit %d, %q", code, stderr)
	}
}

// TestProxyWithSecurity has a cluster and clients with TLS and passwords. It reads the files that both write for
// clients in other languages.
func TestProxyWithSecurity(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.TLS(), minikafka.User("alice", `a "\\secret" of = äöü 🔑`))
	dir := t.TempDir()
	if err := c.Unchecked().ClientFiles(dir); err != nil {
		t.Fatal(err)
	}
	for i, file := range []string{"java.properties", "librdkafka.properties"} {
		p := newPlace(t)
		s := p.start(p.command("proxy", "--json", "--command-config", filepath.Join(dir, file), "--listen", "127.0.0.1:0", "--tls", "--user", "bob:hidden"))
		var running started
		if err := json.Unmarshal([]byte(s.bootstrap), &running); err != nil {
			t.Fatal(err)
		}
		configs, err := readClientConfigs(filepath.Join(running.ClientFiles, file))
		if err != nil {
			t.Fatal(err)
		}
		encryption, err := configs.TLS()
		if err != nil {
			t.Fatal(err)
		}
		password, err := configs.SASL()
		if err != nil {
			t.Fatal(err)
		}
		cl, err := kgo.NewClient(kgo.SeedBrokers(running.BootstrapServers), kgo.DefaultProduceTopic("orders"), kgo.DialTLSConfig(encryption), kgo.SASL(password))
		if err != nil {
			t.Fatal(err)
		}
		defer cl.Close()
		if err := cl.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
			t.Errorf("%s: %v", file, err)
		}
		if n := len(c.Records("orders")); n != i+1 {
			t.Errorf("%s: %d records", file, n)
		}
	}
	for says, args := range map[string][]string{
		"--tls":             {"--set", "ssl.client.auth=required"},
		"ssl.KEY=value":     {"--tls", "--set", "a=b"},
		"name:password":     {"--user", "bob"},
		"--command-config":  {"--command-config", "nowhere"},
		"security.protocol": nil,
	} {
		p := newPlace(t)
		if code, _, stderr := p.run(append([]string{"proxy", "--to", c.Bootstrap()}, args...)...); code == 0 || !strings.Contains(stderr, says) {
			t.Errorf("proxy %q: exit %d, %s", args, code, stderr)
		}
	}
}

func TestProxyKeepsItsAuthority(t *testing.T) {
	t.Parallel()
	c, p := minikafka.Start(t), newPlace(t)
	dir := filepath.Join(p.dir, "data")
	args := []string{"proxy", "--to", c.Bootstrap(), "--listen", "127.0.0.1:0", "--tls", "--data-dir", dir, "--set", "ssl.client.auth=required"}
	first := p.start(p.command(args...))
	configs, err := readClientConfigs(filepath.Join(dir, "clients", "java.properties"))
	if err != nil {
		t.Fatal(err)
	}
	encryption, err := configs.TLS()
	if err != nil {
		t.Fatal(err)
	}
	first.signal(syscall.SIGINT)
	if err := kafkaClient(t, p.start(p.command(args...)).bootstrap, kgo.DialTLSConfig(encryption)).Ping(t.Context()); err != nil {
		t.Errorf("a client with the files of the first start: %v", err)
	}
}
