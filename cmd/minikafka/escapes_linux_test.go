package main

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/control"
)

func TestJSONIsEscapedOnlyForATerminal(t *testing.T) {
	t.Parallel()
	const value, escaped = "ä\u009b2J\\\u202e\x7f語", `"ä\u009b2J\\\u202e\u007f語"`
	encoded, _ := json.Marshal(value)
	printInThreeWays := func(out io.Writer) {
		records := newRecordPrinter(out, true, true)
		_ = records.json.Encode(value)
		_ = records.out.Flush()

		_ = printVerdict(out, value)

		var cmd cobra.Command
		cmd.SetOut(out)
		_ = (&clientOptions{json: true}).print(&cmd, control.Response{Result: encoded})
	}

	var piped strings.Builder
	printInThreeWays(&piped)
	if strings.Count(piped.String(), string(encoded)) != 3 {
		t.Errorf("a script reads %q", piped.String())
	}

	terminal, screen := openTerminal(t)
	printInThreeWays(terminal)
	terminal.Close()
	if shown, _ := io.ReadAll(screen); strings.Count(string(shown), escaped) != 3 {
		t.Errorf("a terminal shows %q", shown)
	}
}
