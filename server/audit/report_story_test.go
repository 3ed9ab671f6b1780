package audit

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/testkit/golden"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// start is when the clusters of the tests start.
func start() time.Time {
	return time.Date(2026, 3, 14, 9, 26, 53, 0, time.UTC)
}

func at(ms int) time.Time {
	return start().Add(time.Duration(ms) * time.Millisecond)
}

func event(ms int, broker int32, kind EventKind, text string) Event {
	e := Event{Time: at(ms), Broker: broker, Kind: kind, Text: text}
	if kind != NodeDown && kind != NodeUp && kind != Fault {
		e.Topic = "orders"
	}
	return e
}

// lostReport is what a crash of the leader does to a producer with acks=1.
func lostReport() *Report {
	return &Report{
		From: start(), To: at(2500), Acknowledged: 12, Brokers: []int32{1, 2, 3},
		Findings: []Finding{{
			Kind: Lost, Topic: "orders", First: 10, Last: 11, Count: 2, Time: at(1312),
			Records: []Record{
				{Offset: 10, Key: "customer-7", Value: `{"order":1010,"item":"shoes"}`},
				{Offset: 11, Key: "customer-8", Value: `{"order":1011,"item":"a hat"}`},
			},
			Producer: &Producer{ClientID: "checkout", Address: "127.0.0.1:40112", Acks: 1, ID: -1},
			Cause:    "Broker 1 crashed before another replica had the records, and broker 2 leads without them.",
			Remedy:   "acks=all with min.insync.replicas=2",
		}},
		Timeline: []Event{
			event(21, 1, Leads, "leads orders/0 from offset 0"),
			event(102, 1, Acknowledged, "acknowledges 0-3"),
			event(403, 1, Acknowledged, "acknowledges 4-7"),
			event(801, 1, Acknowledged, "acknowledges 8-9"),
			event(1200, -1, Fault, "links between 1 and 2, 3 are cut"),
			event(1204, 1, Acknowledged, "acknowledges 10-11"),
			event(1310, 1, NodeDown, "crashes"),
			event(1312, 2, Leads, "leads orders/0 from offset 10"),
			{Time: at(1313), Broker: 3, Kind: Leads, Topic: "other", Text: "leads other/0 from offset 3"},
			event(1313, 2, ISR, "ISR is 2, 3"),
			event(1320, 2, Refused, "refuses a batch: NOT_ENOUGH_REPLICAS"),
			event(1325, 2, Refused, "refuses a batch: NOT_ENOUGH_REPLICAS"),
			event(2001, 1, NodeUp, "restarts"),
			event(2010, 1, Truncated, "truncates its log to offset 10"),
			event(2014, 2, ISR, "ISR is 2, 3, 1"),
		},
	}
}

// reports are the stories whose text is in testdata. The largest has findings in a number of partitions.
func reports(partitions int) map[string]*Report {
	quiet := &Report{From: start(), To: at(900), Acknowledged: 12, Brokers: []int32{1}, Findings: []Finding{
		{Kind: Redelivered, Topic: "orders", First: 3, Last: 9, Count: 7, Group: "billing"},
	}}
	mixed := lostReport()
	producer := &Producer{ClientID: "billing", Acks: -1, ID: 7, Idempotent: true}
	mixed.Findings = []Finding{
		{
			Kind: BrokenPromise, Topic: "orders", Partition: 1, First: 4, Last: 4, Count: 1, Time: at(1400), Producer: producer,
			Cause: "Broker 3 began to lead without a record that was acknowledged with acks=all.", Records: []Record{{Offset: 4, Value: "paid"}},
		},
		mixed.Findings[0],
		{Kind: Abandoned, Topic: "orders", First: -1, Last: -1, Count: 3, Time: at(1320), Producer: producer, Remedy: "retries and a delivery.timeout.ms above the time of an election", Cause: "Broker 2 refused the records with NOT_ENOUGH_REPLICAS."},
		{Kind: Skipped, Topic: "orders", First: 5, Last: 5, Count: 1, Time: at(1900), Group: "billing", Cause: "A member of the group committed offset 6, but was sent the records up to offset 4."},
		{Kind: Redelivered, Topic: "orders", First: 3, Last: 3, Count: 1},
	}
	mixed.Timeline = append(mixed.Timeline, Event{Time: at(1399), Broker: 3, Kind: Leads, Topic: "orders", Partition: 1, Text: "leads orders/1 from offset 4"})
	mixed.Limits = []string{"The values of 20 lost records were forgotten to save memory."}
	return map[string]*Report{
		"lost": lostReport(), "mixed": mixed, "redelivered": quiet, "empty": {}, "thousands": thousands(partitions), "hostile": hostile(),
	}
}

func thousands(partitions int) *Report {
	r := &Report{From: start(), To: at(60000), Acknowledged: 90000}
	for id := range int32(12) {
		r.Brokers = append(r.Brokers, id)
	}
	for _, kind := range []Kind{Lost, Duplicated} {
		for i := range partitions {
			f := lostReport().Findings[0]
			f.Kind, f.Topic, f.Partition, f.Time = kind, fmt.Sprint("topic-", i/500), int32(i%500), at(1312+i)
			r.Findings = append(r.Findings, f)
			r.Timeline = append(r.Timeline, Event{Time: f.Time, Broker: int32(i % 12), Kind: Truncated, Topic: f.Topic, Partition: f.Partition, Text: "truncates its log to offset 10"})
		}
	}
	return r
}

func hostile() *Report {
	r := lostReport()
	f := &r.Findings[0]
	f.Count = 5
	f.Records = []Record{
		{Offset: 1, Key: "<script>alert(1)</script>", Value: "\x1b[31mred\x1b[0m\nnew line\r\x00"},
		{Offset: 2, Key: "\xff\xfe\x00binary", Value: "\u202eright to left"},
		{Offset: 3, Key: `"'><img src=x onerror=alert(1)>`, Value: strings.Repeat("漢字<b>", 200_000)},
	}
	f.Producer.ClientID = "</title>\n<script>"
	f.Cause = strings.Repeat("x", 300) + "\x1b[2J <i>"
	r.Timeline[0].Text = "leads <b>\x07"
	r.Findings = append(r.Findings, Finding{Kind: Abandoned, Topic: "\x00<b>\n", First: -1, Count: 1, Group: "\x1b"})
	return r
}

// TestString compares the reports with testdata/*.txt, and that they fit on a screen.
func TestString(t *testing.T) {
	t.Parallel()
	for name, r := range reports(3000) {
		got := r.String()
		golden.File{Path: filepath.Join("testdata", name+".txt")}.Check(t, got)
		lines := strings.Split(got, "\n")
		if len(lines) > 50 {
			t.Errorf("%s has %d lines", name, len(lines))
		}
		for _, line := range lines {
			if line != basis.Visible(line, screenColumns) {
				t.Errorf("%s: this line is too long or has control characters: %q", name, line)
			}
		}
	}
}

// TestWriteHTML reads the pages as XML, which is stricter than HTML, and looks for what clients could have put into them. To
// see the pages: go test ./server/audit -run TestWriteHTML -artifacts -outputdir DIR.
func TestWriteHTML(t *testing.T) {
	t.Parallel()
	for name, r := range reports(seed.Sample(3000)) {
		var page bytes.Buffer
		if err := r.WriteHTML(&page); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(t.ArtifactDir(), name+".html"), page.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
		d := xml.NewDecoder(&page)
		for {
			token, err := d.Token()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			e, _ := token.(xml.StartElement)
			if slices.Contains([]string{"script", "img", "b", "i"}, e.Name.Local) {
				t.Errorf("%s has an element %s", name, e.Name.Local)
			}
			for _, a := range e.Attr {
				if (a.Name.Local == "href" || a.Name.Local == "src") && a.Value[0] != '#' && a.Value != "data:," {
					t.Errorf("%s links to %s", name, a.Value)
				}
			}
		}
	}
}

func TestTimelineShowsEachFault(t *testing.T) {
	t.Parallel()
	r := &Report{Brokers: []int32{0}, Findings: []Finding{{Kind: Lost, Topic: "orders", Count: 1}}}
	for _, text := range []string{"disk: works", "disk: slow", "disk: works"} {
		r.Timeline = append(r.Timeline, Event{Kind: Fault, Text: text})
	}
	if text := r.String(); !strings.Contains(text, "disk: slow") {
		t.Error(text)
	}
}
