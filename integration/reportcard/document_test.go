package reportcard_test

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
)

// document is where the report card is written.
const document = "../../docs/evidence/REPORT-CARD.md"

const introduction = `# Report card of Kafka clients

What happens to your records when a cluster fails over? Each client sends 200 records per second to three brokers, and a
consumer group of the same client reads them. Meanwhile something breaks, and is repaired.

The settings are safe: ` + "`acks=all`" + `, an idempotent producer if the client has one, retries for longer than the failover, and
` + "`min.insync.replicas=2`" + `. So every cell should say ok: each record is stored once, in order, and the group has read it.

- lost: the client reports records as delivered that are not stored.
- refused: the client reports an error, although the cluster was soon healthy again. Some of these records may be stored.
- duplicated, reordered, skipped: as [the audit](../reference/AUDIT.md) calls it.
- unread: the group has not read the records 30 seconds after the last one was sent.
- stuck: the producer has not finished after these 30 seconds.
- not run: the failover did not take place, because the client failed before it, or has no transactions.

Each cell was run once, and some of these failures need bad luck. ` + "`make report-card`" + ` runs all again and writes this page.
Causes such as ` + "`KafkajsLosesRecords`" + ` are tests that show the defect alone; [Defects](FOUND.md) describes them.

`

// card collects the results of all cells.
type card struct {
	mu       sync.Mutex
	versions map[string]string
	results  map[string]result // by client and failover
}

func (c *card) add(client, version, failover string, r result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.versions[client], c.results[client+"/"+failover] = version, r
}

// write writes the document. Clients that are not installed have no column.
func (c *card) write(t *testing.T) {
	var columns []client
	head, line := "| |", "| --- |"
	for _, client := range clients {
		if version, ok := c.versions[client.name]; ok {
			columns = append(columns, client)
			head, line = head+fmt.Sprintf(" %s %s |", client.name, version), line+" --- |"
		}
	}
	var table, sections strings.Builder
	for _, f := range failovers {
		anchor, example := strings.ReplaceAll(f.name, " ", "-"), "franz-go"
		var notes strings.Builder
		fmt.Fprintf(&table, "| %s |", f.name)
		for _, client := range columns {
			r, ok := c.results[client.name+"/"+f.name]
			if !ok {
				table.WriteString(" not run |")
				continue
			}
			fmt.Fprintf(&table, " [%s](#%s) |", r.verdict, anchor)
			if r.verdict != "ok" {
				fmt.Fprintf(&notes, "- %s: %s. %s Cause: %s.\n", client.name, r.verdict, r.detail, client.cause(r))
				example = client.name
			}
		}
		table.WriteString("\n")
		fmt.Fprintf(&sections, "\n## %s\n\n%s\n\n", strings.ToUpper(f.name[:1])+f.name[1:], f.description)
		fmt.Fprintf(&sections, "    cd integration && go test ./reportcard -v -client=%s -run //%s\n", example, strings.ReplaceAll(f.name, " ", "_"))
		if notes.Len() > 0 {
			sections.WriteString("\n" + notes.String())
		}
	}
	content := introduction + head + "\n" + line + "\n" + table.String() + sections.String()
	if err := os.WriteFile(document, []byte(content), 0o644); err != nil {
		t.Error(err)
	}
}

// cause explains a result, whose verdict may be "2 lost, producer stuck".
func (c client) cause(r result) string {
	if cause := c.causes[r.detail]; cause != "" {
		return cause
	}
	var causes []string
	for word := range strings.SplitSeq(r.verdict, ", ") {
		causes = append(causes, cmp.Or(c.causes[word[strings.LastIndex(word, " ")+1:]], "unknown"))
	}
	return strings.Join(causes, ", ")
}
