package control

import (
	"strings"
	"sync"
	"testing"

	"github.com/minikafka/minikafka"
)

func TestDescribeShowsTheConfigsThatWereSet(t *testing.T) {
	own := newExecutor(t)
	// The policy is the default, but it was set.
	script(t, own, "topics create bills:2,cleanup.policy=delete", "topics alter bills --set=retention.ms=7654321", "wait healthy")
	check := func(what string, e *Executor) {
		resp := e.Do(line("topics describe"))
		if _, configs, _ := strings.Cut(resp.Text, "\n\n"); configs != "Configs of bills:\n  cleanup.policy=delete\n  retention.ms=7654321" {
			t.Errorf("%s, the text is:\n%s%s", what, resp.Text, resp.Error)
		}
		for configs, partitions := range map[string]int{`{"cleanup.policy":"delete","retention.ms":"7654321"}`: 2, `{}`: 1} {
			if strings.Count(string(resp.Result), `"configs":`+configs) != partitions {
				t.Errorf("%s, want %d partitions with %s in %s", what, partitions, configs, resp.Result)
			}
		}
	}
	check("in a healthy cluster", own)
	t.Run("proxy", func(t *testing.T) {
		check("behind a proxy", NewExecutor(minikafka.Connect(t, own.cluster.Addrs()...).Unchecked()))
	})
	script(t, own, "crash 0 1 2")
	check("while all brokers are down", own)
}

func TestCreateIfNotExists(t *testing.T) {
	own := newExecutor(t)
	behindProxy := NewExecutor(minikafka.Connect(t, own.cluster.Addrs()...).Unchecked())
	for topic, e := range map[string]*Executor{"bills": own, "refunds": behindProxy} {
		create := "topics create " + topic
		script(t, e,
			create+":2,retention.ms=7654321 --if-not-exists=true -> created "+topic,
			create+":3,retention.ms=5 --if-not-exists=true -> created no topic",
			create+" --replication-factor=9 --if-not-exists=true -> created no topic",
			create+" more-"+topic+" --if-not-exists=true -> created more-"+topic)
		if resp := e.Do(line("topics describe " + topic)); !strings.Contains(resp.Text, "retention.ms=7654321") || strings.Contains(resp.Text, topic+"/2") {
			t.Errorf("the topic has changed:\n%s%s", resp.Text, resp.Error)
		}
		for command, want := range map[string]string{
			create: "already exists",
			"topics create new --replication-factor=9 --if-not-exists=true":  "9",
			"topics create new --set=retention.ms=soon --if-not-exists=true": "retention.ms",
		} {
			if resp := e.Do(line(command)); !strings.Contains(resp.Error, want) {
				t.Errorf("%s: got %q and the error %q", command, resp.Text, resp.Error)
			}
		}
	}
}

func TestScriptsMayCreateATopicAtTheSameTime(t *testing.T) {
	own := newExecutor(t)
	behindProxy := NewExecutor(minikafka.Connect(t, own.cluster.Addrs()...).Unchecked())
	for topic, e := range map[string]*Executor{"bills": own, "refunds": behindProxy} {
		var scripts sync.WaitGroup
		for range 16 {
			scripts.Go(func() { script(t, e, "topics create "+topic+" --if-not-exists=true -> created") })
		}
		scripts.Wait()
	}
}
