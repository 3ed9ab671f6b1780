package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestJSONCannotControlATerminal(t *testing.T) {
	t.Parallel()
	const value, want = "ä\u009b2J\\\u202e\x7f語", `"ä\u009b2J\\\u202e\u007f語"`
	c, env := clusterControl(t)
	c.Produce("orders", 0, cluster.Values(value)...)
	_, records, _ := command(t, env, "records", "orders", "--json")

	var verdict, result strings.Builder
	_ = printVerdict(&verdict, value)
	var cmd cobra.Command
	cmd.SetOut(&result)
	encoded, _ := json.Marshal(value)
	_ = (&clientOptions{json: true}).print(&cmd, control.Response{Result: encoded})

	for _, got := range []string{records, verdict.String(), result.String()} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %s in it", got, want)
		}
	}
}
