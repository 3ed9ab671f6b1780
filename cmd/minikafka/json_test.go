package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

// jsonCommands are the examples, in an order in which they work.
var jsonCommands = []string{
	"topics create payments:2", "topics", "topics list", "events", "topics alter payments --set retention.ms=-1", "topics describe payments", "topics empty payments", "topics delete payments",
	"produce orders book --key 7", "records orders",
	"wait healthy", "wait leader orders/0", "wait isr orders/0",
	"fault add --api Metadata --effect observe", "fault wait 1", "fault list", "fault remove 1",
	"wait coordinator group:readers", "wait group readers", "groups readers", "groups reset writers orders --to end", "groups delete writers", "transactions copy", "stats", "stats reset",
	"pause 2", "resume 2", "disk 2 slow-writes=1ms", "cut 1 2", "delay 1 0 5ms", "lose 2 1 0.1", "status", "heal", "split 2", "isolate 2", "heal", "disk 2",
	// A loss for the audit.
	"wait healthy", "hold orders/0", "produce orders pen --acks 1", "crash orders/0", "release orders/0", "expect orders=9", "audit --all-records", "unchecked",
	"sent orders pen", "accept lost",
	"restart orders/0", "wait isr orders/0", "elect orders/0", "move orders/0 1", "disconnect 1",
	"accident leader-moves orders/0", "accident list", "accident end 1", "accident wait 1", "accident check",
	"shutdown 2", "power-off 1", "restart 1 2", "chaos 10s 7", "chaos 0", "add", "remove 0",
}

// TestJSON compares the examples in docs/reference/JSON.md with what the commands print: the fields
// and their types must be the same.
func TestJSON(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	s := p.serve("--json", "--listen", "127.0.0.1:0", "--topic", "orders:1", "--set", "replica.lag.time.max.ms=60000")
	var running started
	if err := json.Unmarshal([]byte(s.bootstrap), &running); err != nil {
		t.Fatal(err)
	}
	examples, seen := map[string]string{"serve": s.bootstrap}, map[string]bool{}
	for _, line := range jsonCommands {
		if line == "fault wait 1" {
			useCluster(t, running.BootstrapServers)
		}
		args := strings.Fields(line)
		result := p.must(append(args, "--json")...)
		name := strings.Join(args[:min(2, len(args))], " ")
		if !control.Verbs[name].Runs() {
			name = args[0]
		}
		if kind := name + shape(result); !seen[kind] {
			examples[line] = result
			seen[name], seen[kind] = true, true
		}
	}
	for name, v := range control.Verbs {
		printsAsOthers := v.Kind == control.Accident || v.Receiver == control.OnNode
		if v.Runs() && !seen[name] && !printsAsOthers {
			t.Errorf("there is no example of %s", name)
		}
	}

	const path, marker = "../../docs/reference/JSON.md", "<!-- written by `go test ./cmd/minikafka -run TestJSON -update` -->\n"
	page := golden.File{Path: path, Part: regexp.MustCompile(regexp.QuoteMeta(marker) + `(?s)(.*)`), Normalize: shape}
	page.Check(t, strings.ReplaceAll(describe(examples), p.dir, "/run/user/1000"))
}

// useCluster begins a transaction, and commits the offset of a group.
func useCluster(t *testing.T, bootstrap string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	p := kafkaClient(t, bootstrap, kgo.TransactionalID("copy"), kgo.DefaultProduceTopic("orders"))
	if err := p.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := p.ProduceSync(ctx, kgo.StringRecord("x")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := kafkaClient(t, bootstrap, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	fetches := reader.PollFetches(ctx)
	if err := errors.Join(fetches.Err(), reader.CommitRecords(ctx, fetches.Records()...)); err != nil {
		t.Fatal(err)
	}
}

// shape is a text without the values in its JSON.
func shape(text string) string {
	text = regexp.MustCompile(`"(?:[^"\\]|\\.)*":?`).ReplaceAllStringFunc(text, func(s string) string {
		if strings.HasSuffix(s, ":") {
			return s // a field
		}
		return "S"
	})
	for pattern, with := range map[string]string{`: ?(true|false)\b`: ":B", `([:[] ?|, )-?\d[\d.e-]*`: "${1}N"} {
		text = regexp.MustCompile(pattern).ReplaceAllString(text, with)
	}
	text = strings.Join(strings.Fields(text), "") // lines are broken by length
	return regexp.MustCompile(`([NS])(,[NS])+`).ReplaceAllString(text, "$1")
}

// describe shows short results in a table, and the others below it. Commands whose results have the same fields share the first example.
func describe(examples map[string]string) string {
	var results []string
	lines := map[string][]string{}                                      // by the shape of their result
	report := regexp.MustCompile(`("(?:story|unmet)": "[^"\\]*\\n).*"`) // Its first line is enough as an example.
	for _, line := range slices.Sorted(maps.Keys(examples)) {
		result := report.ReplaceAllString(fold([]byte(examples[line]), "    "), `${1}…"`)
		fields := shape(result)
		if lines[fields] == nil {
			results = append(results, result)
		}
		lines[fields] = append(lines[fields], line)
	}
	var table, rest strings.Builder
	for _, result := range results {
		commands := "`" + strings.Join(lines[shape(result)], "`, `") + "`"
		if strings.Contains(result, "\n") {
			fmt.Fprintf(&rest, "\n%s:\n\n    %s\n", commands, result)
		} else {
			fmt.Fprintf(&table, "| %s | `%s` |\n", commands, result)
		}
	}
	return "\n| command | with `--json` |\n| --- | --- |\n" + table.String() + rest.String()
}

// fold breaks long JSON into lines. Of a long list it shows the first element.
func fold(raw json.RawMessage, indent string) string {
	raw = bytes.TrimSpace(raw)
	if raw[0] != '{' && raw[0] != '[' {
		return string(raw)
	}
	var parts []string
	d := json.NewDecoder(bytes.NewReader(raw))
	_, _ = d.Token()
	for d.More() && (raw[0] == '{' || len(parts) == 0 || parts[0][0] != '{') {
		key := ""
		if raw[0] == '{' {
			name, _ := d.Token()
			key = fmt.Sprintf("%q: ", name)
		}
		var value json.RawMessage
		_ = d.Decode(&value) // the command has printed JSON
		parts = append(parts, key+fold(value, indent+"  "))
	}
	begin, end := string(raw[0]), string(raw[len(raw)-1])
	line := begin + strings.Join(parts, ", ") + end
	if len(indent)+len(line) <= 120 && !strings.Contains(line, "\n") {
		return line
	}
	if begin == "[" {
		parts = parts[:1]
	}
	return begin + "\n  " + indent + strings.Join(parts, ",\n  "+indent) + "\n" + indent + end
}
