package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/command/reportcard"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

var release = flag.Bool("release", false, "write the commands, flags and JSON fields to testdata/released.txt")

// releasedScript are command lines of the last release, in an order in which they work.
var releasedScript = []string{
	"topics create payments:2", "topics", "topics alter payments --set retention.ms=-1", "topics empty payments", "topics delete payments",
	"produce orders book --key 7", "records orders",
	"wait healthy", "wait leader orders/0", "wait isr orders/0", "fault wait 1", "fault list", "fault remove 1",
	"groups readers", "groups reset writers orders --to end", "groups delete writers", "transactions copy", "stats", "stats reset", "status",
	"pause 2", "resume 2", "disk 2", "cut 1 2", "delay 1 0 5ms", "lose 2 1 0.1", "split 2", "heal", "wait healthy",
	"hold orders/0", "release orders/0", "crash 0", "wait leader orders/0", "audit", "restart 0", "wait isr orders/0", "elect orders/0",
	"topics list", "topics describe orders", "events", "verbs", "wait coordinator group:readers", "expect orders=9", "sent orders pen",
	"isolate 2", "heal", "wait healthy", "move orders/0 1", "disconnect 1",
	"accident leader-moves orders/0", "accident list", "accident end 1", "accident wait 1", "accident check",
	"shutdown 2", "restart 2", "wait healthy", "power-off 1", "restart 1", "wait healthy", "add", "remove 3", "chaos 1h 7", "chaos 0",
}

// TestReleased fails if a command, a flag or a JSON field that the user docs of the last release show is gone.
func TestReleased(t *testing.T) {
	t.Parallel()
	have := surface{}
	have.addCommand(newRoot(func(string) string { return "" }))
	have.addResults(t)
	// What reports contain depends on what has happened, so their types are compared.
	for name, report := range map[string]any{
		"audit": audit.Report{}, "status": cluster.Status{}, "stats": cluster.BatchReport{},
		"groups": cluster.GroupState{}, "transactions": cluster.TransactionState{}, "explore": report.Report{},
		"test-producer": producertest.Report{}, "report-card": reportcard.Card{},
	} {
		have.addType("report "+name+": ", reflect.TypeOf(report))
	}

	const path = "testdata/released.txt"
	if *release {
		if err := os.WriteFile(path, []byte(strings.Join(have.documented(t), "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	released, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(released)) {
		if line = strings.TrimSpace(line); !have[line] {
			t.Errorf("released, but gone or changed: %s", line)
		}
	}
	if t.Failed() {
		t.Log("If you intend that, write the upgrade step into CHANGELOG.md, and run .ci/api update.")
	}
}

// TestReleasedConfigs starts with configs that commit ae25f0b accepted, and that have no effect.
func TestReleasedConfigs(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	code, _, stderr := p.run("run", "--set", "ssl.truststore.password=secret", "--set", "controller:sasl.enabled.mechanisms=PLAIN",
		"--", p.command().Path, "help")
	if code != 0 || strings.Count(stderr, "no listener uses") != 2 || strings.Contains(stderr, "secret") {
		t.Errorf("exit %d, %s", code, stderr)
	}
}

// surface is what scripts rely on, as the lines of testdata/released.txt.
type surface map[string]bool

// documented returns the lines in order, without the JSON fields that the manual does not name.
func (s surface) documented(t *testing.T) []string {
	t.Helper()
	named := namesInManual(t)
	lastField := regexp.MustCompile(`: .*\.(\w+)`)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(line string) bool {
		field := lastField.FindStringSubmatch(line)
		return field != nil && !named[field[1]]
	})
}

// namesInManual returns the words that follow a quote, a backquote or a dot in the guides and the reference.
func namesInManual(t *testing.T) map[string]bool {
	t.Helper()
	guides, _ := filepath.Glob("../../docs/*.md") // Both patterns are valid.
	reference, _ := filepath.Glob("../../docs/reference/*.md")
	name := regexp.MustCompile("[\"`.](\\w+)")
	named := map[string]bool{}
	for _, page := range slices.Concat(guides, reference) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range name.FindAllStringSubmatch(string(text), -1) {
			named[match[1]] = true
		}
	}
	return named
}

// addCommand adds a command with its flags and subcommands, except for those that the help hides.
func (s surface) addCommand(cmd *cobra.Command) {
	if cmd.Hidden {
		return
	}
	s[cmd.CommandPath()] = true
	add := func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		value := ""
		if f.NoOptDefVal == "" {
			value = " VALUE"
		}
		s[cmd.CommandPath()+" --"+f.Name+value] = true
		if f.Shorthand != "" {
			s[cmd.CommandPath()+" -"+f.Shorthand+value] = true
		}
	}
	cmd.LocalFlags().VisitAll(add)
	for _, sub := range cmd.Commands() {
		s.addCommand(sub)
	}
}

// addResults adds the fields that the commands of releasedScript print.
func (s surface) addResults(t *testing.T) {
	t.Helper()
	add := func(line, printed string) (result any) {
		if err := json.Unmarshal([]byte(printed), &result); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		s.addValue("result of "+line+": ", result, line == "records orders")
		return result
	}
	p := newPlace(t)
	served := p.serve("--json", "--listen", "127.0.0.1:0", "--topic", "orders=0:1:2", "--set", "replica.lag.time.max.ms=60000")
	bootstrap, _ := add("serve", served.bootstrap).(map[string]any)["bootstrap_servers"].(string)
	add("fault add", p.must("fault", "add", "--api", "Metadata", "--effect", "observe", "--json"))
	binary := []byte{0xff}
	record := &kgo.Record{Topic: "orders", Key: binary, Value: binary, Headers: []kgo.RecordHeader{{Key: "k", Value: binary}}}
	if err := kafkaClient(t, bootstrap).ProduceSync(t.Context(), record).FirstErr(); err != nil {
		t.Fatal(err)
	}
	useCluster(t, bootstrap)
	for _, line := range releasedScript {
		add(line, p.must(append(strings.Fields(line), "--json")...))
	}
}

// addValue adds the fields of a result, and with deep the fields of these too.
func (s surface) addValue(path string, value any, deep bool) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			s.addValue(path+"[]", element, deep)
		}
	case map[string]any:
		for name, field := range value {
			if field != nil {
				s[fmt.Sprintf("%s.%s %v", path, name, reflect.TypeOf(field).Kind())] = true
			}
			if deep {
				s.addValue(path+"."+name, field, deep)
			}
		}
	}
}

func (s surface) addType(path string, of reflect.Type) {
	switch of.Kind() {
	case reflect.Pointer:
		s.addType(path, of.Elem())
	case reflect.Slice, reflect.Map:
		s.addType(path+"[]", of.Elem())
	case reflect.Struct:
		for _, field := range reflect.VisibleFields(of) {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "-" {
				s[path+"."+name] = true
				s.addType(path+"."+name, field.Type)
			}
		}
	default: // Other types have no fields.
	}
}
