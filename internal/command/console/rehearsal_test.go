package console_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/console"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestSetupLeavesOutPasswordsPathsAndListeners(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(1))
	s, err := console.Listen(":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	want := map[string]string{"min.insync.replicas": "2", "log.dir.failure.timeout.ms": "1000", "super.users": "User:ANONYMOUS"}
	all := maps.Clone(want)
	for _, name := range []string{
		"delegation.token.secret.key", "plugin.password", "log.dirs", "metadata.log.dir", "ssl.keystore.location",
		"listeners", "advertised.listeners", "listener.name.a.plain.sasl.jaas.config", "node.id",
	} {
		all[name] = "private"
	}
	s.Serve(c.Unchecked(), control.NewExecutor(c.Unchecked()), cluster.Options{Configs: all})
	about := ask[struct {
		Setup struct{ Configs map[string]string }
	}](t, s.URL+"api/about", "{}")
	if !maps.Equal(about.Setup.Configs, want) {
		t.Errorf("the configs of a copied test are %v, want %v", about.Setup.Configs, want)
	}
}

func TestRehearsalRunsOnAnotherCluster(t *testing.T) {
	c, page := start(t)
	const test = `{"brokers":[0,1,2],"controllers":1,"steps":[
		{"verb":"topics create","args":["copy=0:1:2"]},
		{"verb":"release","args":["copy/0"],"optional":true},
		{"verb":"accident crash-before-replication","args":["copy/0"]},
		{"verb":"produce","args":["copy/0"],"flags":{"acks":"1"},"records":[{"Key":"/w==","Value":null},{"Value":""}]},
		{"verb":"accident wait"}]}`
	found := ask[[]struct {
		Kind    string
		Records []struct{ Key, Value []byte }
	}](t, page+"api/rehearse", test)
	if len(found) != 1 || found[0].Kind != "lost" || len(found[0].Records) != 2 {
		t.Fatalf("the findings are %+v, want two lost records", found)
	}
	if tombstone, empty := found[0].Records[0], found[0].Records[1]; string(tombstone.Key) != "\xff" || tombstone.Value != nil || empty.Value == nil {
		t.Errorf("the records are %#v and %#v, want a tombstone with a binary key, and an empty value", tombstone, empty)
	}
	if topics := c.Unchecked().Topics(); len(topics) != 1 {
		t.Errorf("the page's own cluster has the topics %v", topics)
	}
	strict := strings.Replace(test, `"optional":true`, `"optional":false`, 1)
	if _, answer := (request{method: "POST", url: page + "api/rehearse"}).send(t, strict); !strings.Contains(string(answer), "release: copy/0 is not held") {
		t.Errorf("a step that fails gives %s", answer)
	}
}

func TestRehearsalStartsNoApacheKafka(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(1)).Unchecked()
	t.Setenv("MINIKAFKA_ENGINE", "kafka")
	t.Setenv("KAFKA_HOME", t.TempDir())
	s, err := console.Listen(":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	s.Serve(c, control.NewExecutor(c), cluster.Options{})
	if _, answer := (request{method: "POST", url: s.URL + "api/rehearse"}).send(t, `{"brokers":[0],"controllers":1}`); string(answer) != "[]" {
		t.Errorf("a test without steps gives %s, want no findings", answer)
	}
}
