package control

import (
	"strings"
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
