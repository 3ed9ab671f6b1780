package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/command/reportcard"
)

func TestReportCard(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		flaw, only string
		code       int
		says       string
	}{
		{"none", "new-address,coordinator-crash", 0, "1 ok, 0 failed, 1 not run. Only the producer was graded"},
		{"none", "transaction-coordinator-crash", exitFailed, "The adapter has no transactions."},
		{"has acks=1", "coordinator-crash", exitFailed, "The producer has unsafe settings: acks=1, no idempotence."},
		{"none", "all-brokers-lose-power", 0, "all-brokers-lose-power  ok"},
		{"none", "leader", exitUsage, `unknown row "leader": choose from leader-crash, `},
		{"does nothing", "pause", exitFailed, `has not printed "0 delivered" for the input line "0 0" (it has exited with 0, and has printed nothing to standard output)`},
		{"crashes in produce", "pause", exitFailed, "it has exited with 7\nThe last output:\n    no such \\x1b[1mmodule"},
		{"crashes in consume", "pause", exitFailed, "If the client has no consumer, exit with 0"},
		{"ignores the partition", "pause", exitFailed, "8 misplaced"},
		{"is too old", "pause", exitFailed, "the brokers have refused its requests"},
		{"consumes, never connects", "log-truncation", exitFailed, "has printed the values 0 to 11, but has fetched only 0 of them"},
		{"consumes, reads uncommitted", "aborted-transactions", exitFailed, "The adapter has no consumer with read_committed."},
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
	code, stdout, stderr := p.run("report-card", "--json", "--junit", file, "--kafka-version", "2.8", "--set", "num.partitions=2", "--only", "all-brokers-down",
		"--", p.command().Path, asAdapter, "drops 20")
	var card reportcard.Card
	if err := json.Unmarshal([]byte(stdout), &card); err != nil || code != exitFound {
		t.Fatalf("exit %d, %v:\n%s%s", code, err, stdout, stderr)
	}
	row := card.Rows[0]
	const replay = "minikafka report-card --kafka-version 2.8 --set num.partitions=2 --only all-brokers-down -- "
	named := row.Name == "all-brokers-down" && row.Title == "all-brokers-down"
	if !named || row.Verdict != "1 lost" || !strings.HasPrefix(row.Cause, "Lost: 20 (orders/2).") || !strings.HasPrefix(row.Replay, replay) {
		t.Errorf("the row is %+v", row)
	}
	if text, _ := os.ReadFile(file); !regexp.MustCompile(`(?s)tests="1" failures="1" errors="0".*: the same command, with --only all-brokers-down<`).Match(text) {
		t.Errorf("the file of --junit is\n%s", text)
	}
	if code, _, stderr := p.run("report-card", "--junit", file, "--", "no-such-adapter"); code != exitNotFound {
		t.Errorf("exit %d for an unknown command: %s", code, stderr)
	}
	if text, _ := os.ReadFile(file); !strings.Contains(string(text), `failures="0" errors="1"`) {
		t.Errorf("the earlier file of --junit has stayed:\n%s", text)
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
