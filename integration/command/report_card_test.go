//go:build unix

package command_test

import (
	"sync"
	"testing"
)

// TestFlawedAdapters gives adapters flaws that the trial does not see. Flaws that do not hide each other share a run.
func TestFlawedAdapters(t *testing.T) {
	t.Parallel()
	var running sync.WaitGroup
	defer running.Wait()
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
			"consumes, garbles, takes a delivery back, crashes when it closes the producer", "--only leader-crash", 3,
			[]string{
				"producer crashed, 1 delivered and failed, 1 invented, 1 read again, 1 read out of order",
				`The producer exited with 2\.`, `--- producer ---\s+panic in Close`, `Invented: 999999\.`, `Read out of order: 25 \(orders/1, offset 8\)`,
			},
		},
		{
			"consumes, crashes while it consumes", "--only log-truncation", 3,
			[]string{"log-truncation: consumer crashed\n", `The consumer exited with 7\.\s+The last output:\s+index out of range`},
		},
		{"crashes while it produces", "--only recreated-topic", 3, []string{"recreated-topic: producer crashed\n", "exited with 5"}},
		{"consumes, crashes when it closes the consumer", "--only aborted-transactions", 3, []string{": consumer crashed\n", "exited with 6"}},
		{
			"consumes, hands out all it fetches", "--only aborted-transactions,log-truncation --timeout 10s", 3,
			[]string{
				`aborted-transactions: 15 read though aborted, \d invented\n`, "log-truncation: 10 skipped\n", `Skipped: 40 \(orders/0, offset 10\), 41 `,
				// It also fetches from the restarted broker, whose log may still end before its offset.
				`errors that brokers returned to this client:(\s+Fetch: [^\n]*)*\s+Fetch: NOT_LEADER_OR_FOLLOWER, \d+ times, last from broker`,
			},
		},
		{"consumes", "--only coordinator-crash,rebalance-during-a-crash,late-election", 0, []string{"3 ok, 0 failed"}},
		{"consumes, crashes at a revocation, has a slow heartbeat", "--only rebalance-during-a-crash", 3, []string{": consumer crashed\n", "exited with 9"}},
		{
			"consumes, stalls at a new coordinator, has a slow heartbeat", "--only coordinator-crash --timeout 20s", 3,
			[]string{`coordinator-crash: \d+ unread\n`, `The group is Stable.*has the partitions \[0 1 2\], and sent its last successful heartbeat \d`},
		},
		{"none", "--set message.max.bytes=20 --only pause", 1, []string{"Produce: MESSAGE_TOO_LARGE, once from broker 0"}},
		{"none", "--set min.insync.replicas --only pause", 2, []string{"write key=value"}},
		{"keeps its first versions", "--kafka-version 2.8 --only rolling-upgrade", 3, []string{`This was in the second run\.`, "1 failed"}},
	} {
		for _, flaws := range []string{test.flaws, test.flaws + ", has default timings"} {
			running.Go(func() {
				t.Run(flaws, func(t *testing.T) {
					newShell(t).expect("minikafka report-card "+test.flags+" -- adapter '"+flaws+"'", test.code, test.says...)
				})
			})
		}
	}
}
