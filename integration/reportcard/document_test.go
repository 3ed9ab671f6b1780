package reportcard_test

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

// document is where the report card is written.
const document = "../../docs/evidence/REPORT-CARD.md"

const introduction = `# Report card of Kafka clients

Each client sends up to 200 records per second to three brokers, and a
consumer group of the same client reads them. Meanwhile something breaks, and is repaired.

The settings are safe: ` + "`acks=all`" + `, an idempotent producer if the client has one, retries for longer than the failover, and
` + "`min.insync.replicas=2`" + `. So every cell should say ok: each record is stored once, in order, and the group has read it.
[The guide](../CLIENTS.md#read-the-card) explains the other results. "Not run" means that the client failed before the failover, or
has no transactions.

The times in a cell are how long the producer and the consumer took to recover. The clients have short backoffs, and their default
timeouts. They ran on MACHINE, so differences of a few seconds mean nothing.
Compare times only within a row, because the machine's load differs between rows.

Each cell was run once, and some of these failures need bad luck. ` + "`make report-card`" + ` runs
[minikafka report-card](../CLIENTS.md) with each of [the adapters](../../integration/libraries/programs), and writes this page.
Below the table, each failure has its cause. Those such as ` + "`KafkajsLosesRecords`" + ` are tests that show the defect alone; [Defects](FOUND.md) describes them.
To run one cell again:

    cd integration && go test ./reportcard -v -run ReportCard -client=kafkajs -card='--only pause'

`

// column is the card of a client.
type column struct {
	libraries.Client
	version string
	card    reportcard.Card
}

// writeDocument writes the document. Clients that are not installed have no column.
func writeDocument(t *testing.T, columns []column) {
	columns = slices.DeleteFunc(columns, func(c column) bool { return len(c.card.Rows) == 0 })
	if t.Failed() || len(columns) == 0 {
		return
	}
	head, line := "| |", "| --- |"
	for _, c := range columns {
		head += fmt.Sprintf(" %s %s |", c.Name, c.version)
		line += " --- |"
	}
	var table, sections strings.Builder
	for i, row := range columns[0].card.Rows {
		var notes strings.Builder
		fmt.Fprintf(&table, "| [%s](#%[1]s) |", row.Title)
		for _, c := range columns {
			r := c.card.Rows[i]
			fmt.Fprintf(&table, " %s |", cell(r))
			switch {
			case r.Outcome == reportcard.Failed, r.Outcome == reportcard.Undecided:
				fmt.Fprintf(&notes, "- %s: %s.\n", c.Name, c.cause(r))
			case r.Outcome == reportcard.OK && r.Cause != "":
				fmt.Fprintf(&notes, "- %s: ok. %s\n", c.Name, markdown.Replace(r.Cause))
			}
		}
		table.WriteString("\n")
		fmt.Fprintf(&sections, "\n## %s\n\n%s\n", row.Title, row.Description)
		if notes.Len() > 0 {
			sections.WriteString("\n" + notes.String())
		}
	}
	content := strings.Replace(introduction, "MACHINE", machine(), 1) + head + "\n" + line + "\n" + table.String() + sections.String()
	if err := os.WriteFile(document, []byte(content), 0o644); err != nil {
		t.Error(err)
	}
}

// machine describes this machine.
func machine() string {
	return fmt.Sprintf("%d shared cores (%s/%s)", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH)
}

// markdown keeps the errors of clients from becoming markup.
var markdown = strings.NewReplacer("<", `\<`, "[", `\[`, "*", `\*`, "\n", " ")

func cell(r reportcard.Result) string {
	if !r.Produced && !r.Consumed {
		return r.Verdict
	}
	return r.Verdict + "<br>" + r.RecoveryText() + " / " + r.ConsumerRecoveryText()
}

// cause explains a result. Without a known cause, it quotes the card.
func (c column) cause(r reportcard.Result) string {
	keys := lists.Map(r.Problems, func(p reportcard.Problem) string { return string(p) })
	if len(keys) == 0 {
		keys = []string{string(r.Outcome)}
	}
	causes := lists.Map(keys, func(key string) string {
		return cmp.Or(knownCauses[c.Name][r.Title+": "+key], knownCauses[c.Name][key])
	})
	if slices.Contains(causes, "") {
		return "the cause is unknown. " + strings.TrimSuffix(markdown.Replace(r.Cause), ".")
	}
	return strings.Join(slices.Compact(causes), "; ")
}
