package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
)

func TestPartitionsAsNodes(t *testing.T) {
	t.Parallel()
	// Broker 0 leads orders/0, and broker 1 has the other replica. With a long session, only a crash moves the leader.
	_, env := clusterControl(t, minikafka.Config("broker.session.timeout.ms", "600000"))
	for _, step := range []struct {
		line string
		want []string
	}{
		{"crash orders/0", []string{"0"}},
		{"crash orders/0", []string{"1"}},
		{"restart orders/0", []string{"0", "1"}},
		{"restart orders/0", []string{}},
		{"disk orders/0 slow-writes=1ms", []string{"1"}},
		{"disk orders/0", []string{"0", "1"}},
		{"restart controller:0 orders/0", []string{"controller:0"}},
		{"cut orders/0 controller", []string{"1", "controller:0"}},
		{"pause orders/0", []string{"1"}},
		{"resume orders/0", []string{"1"}},
		{"resume orders/0", []string{}},
	} {
		code, stdout, stderr := command(t, env, append(strings.Fields(step.line), "--json")...)
		var done struct{ Nodes []string }
		if err := json.Unmarshal([]byte(stdout), &done); code != 0 || err != nil {
			t.Fatalf("%s: exit %d, %v, %s%s", step.line, code, err, stdout, stderr)
		}
		if done.Nodes == nil || !slices.Equal(done.Nodes, step.want) {
			t.Errorf("%s: %v, want %v", step.line, done.Nodes, step.want)
		}
	}
	for _, line := range []string{"crash orders/1", "crash nope/0", "crash orders/", "restart orders/x"} {
		if code, _, stderr := command(t, env, strings.Fields(line)...); code != exitUsage || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: exit %d, %q", line, code, stderr)
		}
	}
}
