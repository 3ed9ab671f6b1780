package conformance_test

import (
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/conformance"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

var printFlag = flag.Bool("print", false, "make TestDocument print all rows with their recorded results")

// document has the totals of the table, and the differences of minikafka.
var document = filepath.Join("..", "..", "docs", "evidence", "CONFORMANCE.md")

// reasons says why minikafka differs where it does.
func reasons() map[string]string {
	return map[string]string{
		"G01": "The response waits for the topic, so that clients do not have to ask again.",
		"K19": "The next response repeats the tasks. With Apache Kafka, nobody runs them until the next rebalance.",
		"T22": "The marker waits for a leader, as in Apache Kafka up to 4.1. In 4.4.0 the transaction completes without it, and read_committed consumers never read beyond that point.",
	}
}

// TestDocument holds docs/evidence/CONFORMANCE.md to the results in testdata. With -update it writes it.
func TestDocument(t *testing.T) {
	if *printFlag {
		fmt.Print(makeTable(t)) //nolint:forbidigo // go test would indent a log, which is then no Markdown
	}
	check := func() { golden.File{Path: document}.Check(t, makeDocument(t)) }
	if golden.Updating() && *targetFlag != "" {
		t.Cleanup(check) // After the run.
		return
	}
	check()
}

// column is a target in the document.
type column struct {
	target  conformance.Target
	results results
}

// cell is the document's word for a row, and what there is to say about it.
func (c column) cell(r row) (word, remark string) {
	if r.unstaged != "" {
		return "not run", r.unstaged
	}
	for _, s := range append([]situation{{}}, situations()...) {
		if s.name == r.during {
			if why := notApplicable(c.target, r, s); why != "" {
				return "not run", why
			}
		}
	}
	seen, ok := c.results.Rows[r.id]
	if !ok {
		return "not run yet", ""
	}
	return seen.word(), seen.String()
}

// part is a part of the table.
type part struct{ prefix, title string }

func parts() []part {
	return []part{
		{"P", "Produce"},
		{"I", "Idempotent producers"},
		{"E", "ISR, high watermark, elections"},
		{"F", "Fetch, ListOffsets, OffsetForLeaderEpoch"},
		{"R", "Retention and compaction"},
		{"T", "Transactions"},
		{"G", "Groups and offsets"},
		{"S", "Share groups"},
		{"K", "Kafka Streams"},
		{"A", "Metadata and administration"},
		{"C", "Connections and authentication"},
		{"L", "ACLs"},
		{"Q", "Quotas"},
	}
}

const introduction = `# What a Kafka cluster does

[integration/conformance](../../integration/conformance) has a table of situations, and of what Kafka does in each. Each row is a test
that runs on Apache Kafka, minikafka and kfake. It checks error codes, offsets, epochs, in-sync replicas, what is stored, and whether the
connection stays open. A row has one of these results:

- yes: the cluster does what the row says.
- but for a detail: it does, except for a field that clients ignore.
- differs: it does something else.
- pending: it does not serve the requests yet.
- not run: the situation cannot be staged there, and the row is not counted. For example, kfake's brokers cannot be paused.

This command prints all rows with their recorded results, each difference of kfake, and why a row was not run. A, B and C are three brokers.

    go test -C integration/conformance -run TestDocument -print

<!-- This page is written by go test -C integration/conformance -run TestDocument -update. To record results, replace -run with -target. -->

`

func loadColumns(t *testing.T) []column {
	t.Helper()
	var columns []column
	for _, name := range []string{"reference", "minikafka", "kfake"} {
		target, err := conformance.FindTarget(name)
		if err != nil {
			t.Fatal(err)
		}
		columns = append(columns, column{target, loadResults(t, target.File)})
	}
	return columns
}

func makeDocument(t *testing.T) string {
	t.Helper()
	columns := loadColumns(t)
	var b strings.Builder
	b.WriteString(introduction)
	summary(&b, columns)
	for _, c := range columns {
		if c.target.Name == "minikafka" {
			remarks(t, &b, c)
		}
	}
	return strings.TrimRight(b.String(), "\n") + "\n"
}

func TestPrintedTableHasEachRowOnce(t *testing.T) {
	table := makeTable(t)
	for _, r := range rows() {
		if n := strings.Count(table, "\n| "+r.id+" | "+r.title+" |"); n != 1 {
			t.Errorf("the table has the row %s %d times", r.id, n)
		}
	}
}

// makeTable returns all rows with the results of all targets.
func makeTable(t *testing.T) string {
	t.Helper()
	columns := loadColumns(t)
	var b strings.Builder
	for _, p := range parts() {
		fmt.Fprintf(&b, "## %s\n\n| | situation, and what comes of it |", p.title)
		for _, c := range columns {
			fmt.Fprintf(&b, " %s |", c.target.Software)
		}
		b.WriteString("\n| --- | --- |" + strings.Repeat(" --- |", len(columns)) + "\n")
		for _, r := range rows() {
			if !strings.HasPrefix(r.id, p.prefix) {
				continue
			}
			fmt.Fprintf(&b, "| %s | %s |", r.id, r.title)
			for _, c := range columns {
				word, _ := c.cell(r)
				fmt.Fprintf(&b, " %s |", word)
			}
			b.WriteString("\n")
		}
		b.WriteString("\n")
	}
	for _, c := range columns {
		remarks(t, &b, c)
	}
	return b.String()
}

// summary counts the words of each column.
func summary(b *strings.Builder, columns []column) {
	b.WriteString("| | rows run | yes | but for a detail | differs | pending |\n| --- | --- | --- | --- | --- | --- |\n")
	for _, c := range columns {
		count := map[string]int{}
		for _, r := range rows() {
			word, _ := c.cell(r)
			count[word]++
		}
		yes, slips, differs := count["yes"], count["but for a detail"], count["differs"]
		fmt.Fprintf(b, "| %s | %d | %d | %d | %d | %d |\n", c.target.Software, yes+slips+differs, yes, slips, differs, count["pending"])
	}
	b.WriteString("\n")
}

// remarks lists what there is to say about a column's rows. A difference of minikafka's must have a reason.
func remarks(t *testing.T, b *strings.Builder, c column) {
	t.Helper()
	why := reasons()
	headings := map[string]string{"differs": "differences", "but for a detail": "details", "pending": "pending", "not run": "not run"}
	for _, word := range []string{"differs", "but for a detail", "pending", "not run"} {
		var lines []string
		for _, r := range rows() {
			got, remark := c.cell(r)
			if got != word {
				continue
			}
			if (word == "differs" || word == "but for a detail") && c.target.Name == "minikafka" {
				if why[r.id] == "" {
					t.Errorf("row %s differs and has no reason: %s", r.id, remark)
				}
				remark += ". " + why[r.id]
				delete(why, r.id)
			}
			lines = append(lines, fmt.Sprintf("- %s: %s\n  - %s", r.id, r.title, remark))
		}
		if len(lines) > 0 {
			fmt.Fprintf(b, "## %s: %s\n\n%s\n\n", c.target.Software, headings[word], strings.Join(lines, "\n"))
		}
	}
	for id := range why {
		if c.target.Name == "minikafka" {
			t.Errorf("row %s no longer differs: its reason can go", id)
		}
	}
}
