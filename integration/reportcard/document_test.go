package reportcard_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/reportcard"
)

// document is where the report card is written.
const document = "../../docs/evidence/REPORT-CARD.md"

const introduction = `# Report card of Kafka clients

What happens to your records when a cluster fails over? Each client sends up to 200 records per second to three brokers, and a
consumer group of the same client reads them. Meanwhile something breaks, and is repaired.

The settings are safe: ` + "`acks=all`" + `, an idempotent producer if the client has one, retries for longer than the failover, and
` + "`min.insync.replicas=2`" + `. So every cell should say ok: each record is stored once, in order, and the group has read it.

- lost: the client reports records as delivered that are not stored.
- refused: the client reports an error, although the cluster was soon healthy again. Some of these records may be stored.
- duplicated, reordered, skipped: as [the audit](../reference/AUDIT.md) calls it.
- unread: the group has not read the records 30 seconds after the last one was sent.
- stuck: the producer has not delivered again, or has not exited, within 30 seconds. A hung leader allows 6 minutes for each.
- ended: the producer has exited before it had finished.
- not run: the failover did not take place, because the client failed before it, or has no transactions.

The time in a cell is how long the producer took to recover: the longest that a partition waited for a delivery. It includes the
outage itself. The clients have short backoffs, and their default timeouts. They shared two busy cores, so differences of a
few seconds mean nothing.

Each cell was run once, and some of these failures need bad luck. ` + "`make report-card`" + ` runs
[minikafka report-card](../CLIENTS.md) with each of [the adapters](../../integration/reportcard/programs), and writes this page.
Causes such as ` + "`KafkajsLosesRecords`" + ` are tests that show the defect alone; [Defects](FOUND.md) describes them.

`

// column is the card of a client.
type column struct {
	client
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
		head += fmt.Sprintf(" %s %s |", c.name, c.version)
		line += " --- |"
	}
	var table, sections strings.Builder
	for i, row := range columns[0].card.Rows {
		example := "franz-go"
		var notes strings.Builder
		fmt.Fprintf(&table, "| [%s](#%[1]s) |", row.Name)
		for _, c := range columns {
			r := c.card.Rows[i]
			fmt.Fprintf(&table, " %s |", strings.TrimSuffix(r.Verdict+", "+r.RecoveryText(), ", -"))
			switch {
			case r.Outcome == reportcard.Failed, r.Outcome == reportcard.Undecided:
				fmt.Fprintf(&notes, "- %s: %s. %s Cause: %s.\n", c.name, r.Verdict, markdown.Replace(r.Cause), c.cause(r))
				example = c.name
			case r.Outcome == reportcard.OK && r.Cause != "":
				fmt.Fprintf(&notes, "- %s: ok. %s\n", c.name, markdown.Replace(r.Cause))
			}
		}
		table.WriteString("\n")
		fmt.Fprintf(&sections, "\n## %s\n\n%s\n\n", row.Name, row.Description)
		fmt.Fprintf(&sections, "    cd integration && go test ./reportcard -v -run ReportCard -client=%s -card='--only %s'\n", example, row.Name)
		if notes.Len() > 0 {
			sections.WriteString("\n" + notes.String())
		}
	}
	content := introduction + head + "\n" + line + "\n" + table.String() + sections.String()
	if err := os.WriteFile(document, []byte(content), 0o644); err != nil {
		t.Error(err)
	}
}

// markdown keeps the errors of clients from becoming markup.
var markdown = strings.NewReplacer("<", `\<`, "[", `\[`, "*", `\*`)

// cause explains a result, whose verdict may be "2 lost, producer stuck".
func (c client) cause(r reportcard.Result) string {
	if cause := c.causes[r.Name]; cause != "" {
		return cause
	}
	var causes []string
	for word := range strings.SplitSeq(r.Verdict, ", ") {
		causes = append(causes, cmp.Or(c.causes[word[strings.LastIndex(word, " ")+1:]], "unknown"))
	}
	return strings.Join(causes, ", ")
}
