package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/reportcard"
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
		{"none", "power-cut", 0, "all-brokers-lose-power  ok"},
		{"none", "leader", exitUsage, `unknown row "leader": choose from leader-crash, `},
		{"does nothing", "pause", exitFailed, `has not printed "0 delivered" for the input line "0 0" (it has exited with 0, and has printed nothing)`},
		{"crashes in produce", "pause", exitFailed, "it has exited with 7\n    no such \\x1b[1mmodule"},
		{"crashes in consume", "pause", exitFailed, "if the client has no consumer, exit with 0"},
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

// TestFlawedAdapters gives adapters flaws that the trial does not see. Flaws that do not hide each other share a run.
func TestFlawedAdapters(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		flaws, flags string
		code         int
		says         []string // regular expressions
	}{
		{
			"consumes, logs in", "--tls --user alice:secret --set 1:log.retention.ms=-1 --only aborted-transactions,log-truncation,silent-connection", 0,
			[]string{`silent-connection +ok +\d+\.\d s +\d+\.\d s\n`, `log-truncation +ok +- +\d+\.\d s\n`, `3 ok, 0 failed, 0 not run\.\n`},
		},
		{
			"consumes, garbles, takes a delivery back, crashes when it closes the producer", "--only leader-crash", exitFound,
			[]string{
				"producer crashed, 1 delivered and failed, 1 invented, 1 read again, 1 read out of order",
				`The producer exited with 2\.`, `--- producer ---\s+panic in Close`, `Invented: 999999\.`, `Read out of order: 25 \(orders/1, offset 8\)`,
			},
		},
		{
			"consumes, crashes while it consumes", "--only log-truncation", exitFound,
			[]string{"log-truncation: consumer crashed\n", `The consumer exited with 7\.\s+The last output:\s+index out of range`},
		},
		{"crashes while it produces", "--only recreated-topic", exitFound, []string{"recreated-topic: producer crashed\n", "exited with 5"}},
		{"consumes, crashes when it closes the consumer", "--only aborted-transactions", exitFound, []string{": consumer crashed\n", "exited with 6"}},
		{
			"consumes, hands out all it fetches", "--only aborted-transactions,log-truncation --timeout 10s", exitFound,
			[]string{
				`aborted-transactions: 15 read though aborted, \d invented\n`, "log-truncation: 10 skipped\n", `Skipped: 40 \(orders/0, offset 10\), 41 `,
				// It also fetches from the restarted broker, whose log may still end before its offset.
				`errors that brokers gave this client:(\s+Fetch: .*)*\s+Fetch: NOT_LEADER_OR_FOLLOWER, \d+ times, last from broker`,
			},
		},
		{"none", "--set message.max.bytes=20 --only pause", exitFailed, []string{"Produce: MESSAGE_TOO_LARGE, once from broker 0"}},
		{"none", "--set min.insync.replicas --only pause", exitUsage, []string{"write key=value"}},
	} {
		t.Run(test.flaws, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			code, stdout, stderr := p.run(append(strings.Fields("report-card "+test.flags), "--", p.command().Path, asAdapter, test.flaws)...)
			for _, says := range test.says {
				if code != test.code || !regexp.MustCompile(says).MatchString(stdout+stderr) {
					t.Fatalf("exit %d, want %d with %q:\n%s%s", code, test.code, says, stdout, stderr)
				}
			}
		})
	}
}

func TestReportCardFindsALoss(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	file := filepath.Join(p.dir, "card.xml")
	code, stdout, stderr := p.run("report-card", "--json", "--junit", file, "--kafka-version", "2.8", "--set", "num.partitions=2", "--only", "all-replicas-down",
		"--", p.command().Path, asAdapter, "drops 20")
	var card reportcard.Card
	if err := json.Unmarshal([]byte(stdout), &card); err != nil || code != exitFound {
		t.Fatalf("exit %d, %v:\n%s%s", code, err, stdout, stderr)
	}
	row := card.Rows[0]
	const replay = "minikafka report-card --kafka-version 2.8 --set num.partitions=2 --only all-brokers-down -- "
	named := row.Name == "all-replicas-down" && row.Title == "all-brokers-down"
	if !named || row.Verdict != "1 lost" || !strings.HasPrefix(row.Cause, "Lost: 20 (orders/2).") || !strings.HasPrefix(row.Replay, replay) {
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
