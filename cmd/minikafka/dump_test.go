package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/server/cluster"
)

// newestFirst has the form of Kafka UI's export.
const newestFirst = `[{"Value": "shipped", "Offset": 12, "Key": "7", "Partition": 0, "Headers": {}},
{"Value": "paid", "Offset": 11, "Key": "7", "Partition": 0, "Headers": {}},
{"Value": "created", "Offset": 10, "Key": "7", "Partition": 0, "Headers": {}}]`

func jsonFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "dump.json")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestDumpWithFallingOffsetsIsStoredInTheirOrder(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.serve("--brokers=1", "--topic=auto", "--topic=json", "--topic=file", "--topic=pipe")
	path := jsonFile(t, newestFirst)
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	p.must("produce", "auto", "--format=auto", "--file", path)
	p.must("produce", "json", "--format=json", "--file", path)
	for topic, in := range map[string]io.Reader{"file": file, "pipe": strings.NewReader(newestFirst)} {
		cmd := p.command("produce", topic, "--format=json")
		cmd.Stdin = in
		out, err := cmd.CombinedOutput()
		if warnings := strings.Count(string(out), "--file"); err != nil || warnings != map[string]int{"pipe": 1}[topic] {
			t.Errorf("from a %s, produce prints %s: %v", topic, out, err)
		}
	}
	const inOrder = "created\npaid\nshipped\n"
	for topic, want := range map[string]string{"auto": inOrder, "json": inOrder, "file": inOrder, "pipe": "shipped\npaid\ncreated\n"} {
		if got := p.must("records", topic); got != want {
			t.Errorf("%s has %q, want %q", topic, got, want)
		}
	}
}

func TestInputWithFallingOffsetsIsSentInTheirOrder(t *testing.T) {
	t.Parallel()
	in, err := readInput("orders=@"+jsonFile(t, newestFirst), fixtures.Lines{}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	var values []string
	for r := range in.Records {
		values = append(values, string(r.Value))
	}
	if got := strings.Join(values, " "); got != "created paid shipped" {
		t.Errorf("the input is %s", got)
	}
}

func TestExpectedKeyMatchesWithAnySpacing(t *testing.T) {
	t.Parallel()
	const indented = "{\"key\": {\n  \"id\": 1\n}, \"value\": \"[1]\"}"
	for _, row := range []struct {
		expected, key, value string
		passes               bool
	}{
		{indented, `{"id":1}`, "[1]", true},
		{indented, `{"id": 1}`, "[1]", true},
		{`{"key": {"id": 1}, "value": "[1]"}`, `{"id":1}`, "[1]", true},
		{indented, `{"id":2}`, "[1]", false},
		{indented, `{"id":1}`, "[ 1]", false},
		{`{"key": "{\"id\": 1}", "value": [1]}`, `{"id":1}`, "[1]", false},
	} {
		c, env := clusterControl(t)
		c.Produce("orders", 0, cluster.Record{Key: []byte(row.key), Value: []byte(row.value)})
		code, stdout, stderr := command(t, env, "audit", "--fail-on", "any", "--expect", "orders=@"+jsonFile(t, row.expected))
		if (code == 0) != row.passes {
			t.Errorf("%+v: exit %d, %s%s", row, code, stdout, stderr)
		}
	}
}
