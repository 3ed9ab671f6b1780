//go:build unix

package explore_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/server/audit"
)

const (
	tablePage = "../../docs/evidence/FRAMEWORKS.md"
	tableHead = "| service | versions | runs | what happens, and at which accident | settings |\n| --- | --- | --- | --- | --- |\n"
	cellBreak = " | "
)

// tableLock guards the page, which parallel tests update.
var tableLock sync.Mutex

// measured are the cells of a row that come from an exploration.
type measured struct{ versions, runs, results string }

// updateTable writes the row of a service. The other rows keep what they have measured.
func updateTable(t *testing.T, s service, r *report.Report) {
	tableLock.Lock()
	defer tableLock.Unlock()
	page := readFile(t, tablePage)
	all := parseTable(page)
	all[s.name] = measure(t, s, r)
	if err := os.WriteFile(tablePage, []byte(withTable(page, all)), 0o600); err != nil {
		t.Fatal(err)
	}
}

func measure(t *testing.T, s service, r *report.Report) measured {
	happened := slices.DeleteFunc(slices.Clone(r.Runs), func(run *report.Run) bool { return !run.Happened() })
	return measured{versions: s.versions(t), runs: fmt.Sprint(len(happened)), results: results(happened)}
}

// results says which accidents have led to which outcome, the worst first.
func results(all []*report.Run) string {
	var parts []string
	for _, outcome := range []struct {
		kind  audit.Kind
		words string
	}{
		{audit.Lost, "**loses**"},
		{audit.Skipped, "**skips**"},
		{audit.Duplicated, "**duplicates**"},
		{judge.Hung, "**hangs**"},
		{audit.Reordered, "reorders"},
		{judge.RedeliveredAfterStop, "repeats after a clean stop"},
		{audit.Redelivered, "repeats"},
		{audit.Kind(judge.GaveUp), "reports a failure"},
	} {
		if accidents := accidentsWith(all, outcome.kind); len(accidents) > 0 {
			parts = append(parts, outcome.words+": "+strings.Join(accidents, ", "))
		}
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, "<br>")
}

// accidentsWith returns the kinds of accidents whose runs have an outcome, or such a finding beside a worse one.
func accidentsWith(all []*report.Run, kind audit.Kind) (accidents []string) {
	isKind := func(f report.Finding) bool { return judge.KnownAs(f.Kind) == kind }
	for _, run := range all {
		name, _, _ := strings.Cut(run.Name, "@")
		shows := run.Outcome == judge.Outcome(kind) || slices.ContainsFunc(run.Findings, isKind)
		if shows && !slices.Contains(accidents, name) {
			accidents = append(accidents, name)
		}
	}
	return accidents
}

// versions looks up the packages of a service in the lists from which they are installed.
func (s service) versions(t *testing.T) string {
	lists := slices.Concat(camel, connect, mirror, spark, spring, streams)
	for _, file := range []string{frameworks, queues, pathway, "frameworks/package.json", "frameworks/watermill/go.mod", "../install/package.json"} {
		lists = append(lists, readFile(t, file))
	}
	if strings.HasPrefix(s.packages, "bytewax") { // It has its own release of the client.
		lists = []string{readFile(t, bytewaxList)}
	}
	var found []string
	for name := range strings.FieldsSeq(s.packages) {
		pattern := regexp.MustCompile(`(?m)(?:^|["/:])` + regexp.QuoteMeta(name) + `(?:==|": "| v|:)(\d[\d.]*)`)
		match := pattern.FindStringSubmatch(strings.Join(lists, "\n"))
		if match == nil {
			t.Fatalf("no list of packages has %s", name)
		}
		found = append(found, name+" "+match[1])
	}
	return strings.Join(found, ", ")
}

// splitPage returns the text before the rows of the table, the rows, and the text after them.
func splitPage(page string) (before, table, after string) {
	before, rest, _ := strings.Cut(page, tableHead)
	table, after, _ = strings.Cut("\n"+rest, "\n\n")
	return before + tableHead, table, "\n" + after
}

func parseTable(page string) map[string]measured {
	_, table, _ := splitPage(page)
	all := map[string]measured{}
	for line := range strings.Lines(table) {
		if cells := strings.Split(strings.TrimPrefix(line, "| "), cellBreak); len(cells) > 4 {
			all[cells[0]] = measured{versions: cells[1], runs: cells[2], results: cells[3]}
		}
	}
	return all
}

// withTable returns the page with a row for each service.
func withTable(page string, all map[string]measured) string {
	before, _, after := splitPage(page)
	var table strings.Builder
	for _, s := range services {
		m := all[s.name]
		fmt.Fprintf(&table, "| %s |\n", strings.Join([]string{s.name, m.versions, m.runs, m.results, s.remark}, cellBreak))
	}
	return before + table.String() + after
}

// Each service has a row with its remark. What was measured is for the versions that are installed.
func TestTableOfFrameworks(t *testing.T) {
	page := readFile(t, tablePage)
	all := parseTable(page)
	for _, s := range services {
		if want := s.versions(t); all[s.name].versions != want {
			t.Errorf("no row for %s with %s: run go test ./explore -run 'TestFrameworks/%[1]s' -all -update", s.name, want)
		}
	}
	if withTable(page, all) != page {
		t.Error("the table has other services or remarks than services_test.go: explore any service with -update")
	}
}
