package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/minikafka/minikafka/internal/reportcard"
)

// asAdapter is the first argument with which the test's program is an adapter.
const asAdapter = "as-adapter"

// adapt is an adapter that only produces, with one flaw. It returns the exit code.
func adapt(flaw, mode, bootstrap string) int {
	if flaw == "crashes in "+mode {
		fmt.Fprintln(os.Stderr, "no such \x1b[1mmodule"+strings.Repeat("\n  at f\n  at g", 10))
		return 7
	}
	if mode == "consume" || flaw == "does nothing" {
		return 0
	}
	opts := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(50 * time.Millisecond),
	}
	if flaw == "is too old" {
		old := kversion.Stable()
		old.SetMaxKeyVersion(kmsg.Produce.Int16(), 2)
		opts = append(opts, kgo.MaxVersions(old), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
	}
	client, err := kgo.NewClient(opts...)
	if err == nil && flaw == "keeps its first versions" {
		offer, _ := client.Request(context.Background(), &kmsg.ApiVersionsRequest{ClientSoftwareName: "a", ClientSoftwareVersion: "1"})
		first := &kversion.Versions{}
		produce := offer.(*kmsg.ApiVersionsResponse).ApiKeys[0]
		first.SetMaxKeyVersion(produce.ApiKey, min(produce.MaxVersion, 11))
		newest := kversion.FromApiVersionsResponse(offer.(*kmsg.ApiVersionsResponse))
		client, err = kgo.NewClient(append(opts, kgo.MinVersions(first), kgo.MaxVersions(newest))...)
	}
	if err != nil {
		return 1
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		r := &kgo.Record{Topic: "orders"}
		_, _ = fmt.Sscan(lines.Text(), &r.Partition, &r.Value)
		if flaw == "ignores the partition" {
			r.Partition = 0
		}
		if flaw != "drops "+string(r.Value) && client.ProduceSync(context.Background(), r).FirstErr() != nil {
			return 1
		}
		fmt.Fprintf(os.Stdout, "%s delivered\n", r.Value)
	}
	return 0
}

func TestReportCard(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		flaw, only string
		code       int
		says       string
	}{
		{"none", "new-address,coordinator-crash", 0, "1 ok, 0 failed, 1 not run. Only the producer was graded"},
		{"none", "transaction-coordinator-crash", exitFailed, "The adapter has no transactions."},
		{"none", "leader", exitUsage, `unknown row "leader": choose from leader-crash, `},
		{"does nothing", "pause", exitFailed, `has not printed "0 delivered" for the input line "0 0" (it has exited with 0, and has printed nothing)`},
		{"crashes in produce", "pause", exitFailed, "it has exited with 7\n    no such \\x1b[1mmodule"},
		{"crashes in consume", "pause", exitFailed, "if the client has no consumer, exit with 0"},
		{"ignores the partition", "pause", exitFailed, "8 misplaced"},
		{"is too old", "pause", exitFailed, "the brokers have refused its requests"},
		{"none", "power-cut", 0, "1 ok, 0 failed"},
		{"drops 5", "pause", exitFailed, "1 lost"},
	} {
		t.Run(test.flaw+","+test.only, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			code, stdout, stderr := p.run("report-card", "--only", test.only, "--", p.command().Path, asAdapter, test.flaw)
			if code != test.code || !strings.Contains(stdout+stderr, test.says) {
				t.Errorf("exit %d, want %d with %q:\n%s%s", code, test.code, test.says, stdout, stderr)
			}
		})
	}
}

func TestReportCardFindsALoss(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	file := filepath.Join(p.dir, "card.xml")
	code, stdout, stderr := p.run("report-card", "--json", "--junit", file, "--kafka-version", "2.8", "--only", "preferred-election",
		"--", p.command().Path, asAdapter, "drops 20")
	var card reportcard.Card
	if err := json.Unmarshal([]byte(stdout), &card); err != nil || code != exitFound {
		t.Fatalf("exit %d, %v:\n%s%s", code, err, stdout, stderr)
	}
	row := card.Rows[0]
	if row.Verdict != "1 lost" || !strings.HasPrefix(row.Replay, "minikafka report-card --kafka-version 2.8 --only preferred-election -- ") {
		t.Errorf("the row is %+v", row)
	}
	if text, _ := os.ReadFile(file); !strings.Contains(string(text), `tests="1" failures="1" errors="0"`) {
		t.Errorf("the file of --junit is\n%s", text)
	}
	if code, _, stderr := p.run("report-card", "--junit", file, "--", "no-such-adapter"); code != exitNotFound {
		t.Errorf("exit %d for an unknown command: %s", code, stderr)
	}
	if text, _ := os.ReadFile(file); !strings.Contains(string(text), `failures="0" errors="1"`) {
		t.Errorf("the earlier file of --junit has stayed:\n%s", text)
	}
}

func TestReportCardRollsBack(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	out, err := p.command("report-card", "--kafka-version", "2.8", "--only", "rolling-upgrade",
		"--", p.command().Path, asAdapter, "keeps its first versions").CombinedOutput()
	if !strings.Contains(string(out), "This was in the second run.") || !strings.Contains(string(out), "1 failed") {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestRestartWithChanges(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	s := p.serve("--listen", "127.0.0.1:0", "--brokers", "1", "--kafka-version", "3.9")
	if code, stdout, _ := p.run("restart", "0", "--kafka-version", "4.4"); code == 0 {
		t.Errorf("a running broker cannot change, but the command says %s", stdout)
	}
	p.must("crash", "0")
	p.must("restart", "0", "--kafka-version", "4.0", "--listen", "127.0.0.1:0")
	if events := p.must("events"); !strings.Contains(events, "speaks as Kafka 4.0 at 127.0.0.1:") || strings.Contains(events, s.bootstrap) {
		t.Errorf("the broker was at %s, and the events are\n%s", s.bootstrap, events)
	}
}
