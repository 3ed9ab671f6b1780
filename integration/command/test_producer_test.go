//go:build unix

package command_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// adaptProducer is an adapter for test-producer, which waits for each send. A word may add a mistake.
func adaptProducer(mistake string) {
	servers := os.Getenv("KAFKA_BOOTSTRAP_SERVERS")
	if servers == "" {
		fail("the address of the brokers is missing")
	}
	opts := []kgo.Opt{kgo.SeedBrokers(strings.Split(servers, ",")...), kgo.DefaultProduceTopic("orders")}
	if mistake == "acks" {
		opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	}
	client, err := kgo.NewClient(opts...)
	if err != nil {
		fail(err)
	}
	defer client.Close()
	fmt.Fprintln(os.Stdout, "started\nthis line is a log")
	var ordered map[string]bool
	input := bufio.NewScanner(os.Stdin)
	for input.Split(bufio.ScanWords); input.Scan(); {
		key, id, _ := strings.Cut(input.Text(), ":")
		switch err := client.ProduceSync(context.Background(), kgo.KeyStringRecord(key, id)).FirstErr(); {
		case mistake == "deadlock":
			lockTwice()
		case err != nil && mistake == "panic":
			ordered[id] = false //nolint:staticcheck // This is the mistake.
		case err != nil:
			fmt.Fprintln(os.Stdout, id, "failed:", err)
		default:
			fmt.Fprintln(os.Stdout, id, "delivered")
		}
	}
}

func lockTwice() {
	var mu sync.Mutex
	for range 2 {
		mu.Lock()
	}
}

func TestTestProducer(t *testing.T) {
	t.Parallel()
	expectAll(t, "minikafka test-producer ", map[string]exploration{
		"pass": {"--only several/write-refused,close-at-once -- producer safe", 0, `several +2 +10 +ok.*minikafka chose: partitions=1 to 6, replication factor=3,.*PASS, after 6 of`},
		"loss": {
			"--only single/crash-before-replication --accept reordered -- producer acks", 3,
			`^Lost: "order-\d+".*replay  minikafka test-producer --accept reordered --only single/crash-before-replication@2 -- producer acks\n.*this line is a log`,
		},
		"json":  {"--json --only first --topic orders:2:2 -- producer safe", 3, `^\{"findings":\[\{"kind":"unsafe".*\{"name":"replication factor","value":"2","yours":true\}.*"workloads":\[\{"name":"first"`},
		"junit": {"--junit - --only first --set min.insync.replicas=1 -- producer safe", 3, `<testsuite name="minikafka test-producer" tests="2" failures="1".*name="first/healthy"`},
		"a topic without a number of partitions": {
			"--only several/write-refused --topic orders,min.insync.replicas=2 -- producer safe", 0, `Your settings of orders: min.insync.replicas=2\..*partitions=1 to 6[^\n]*\nPASS`,
		},
		"another topic":    {"--topic payments --topic orders -- producer safe", 1, "sent nothing to payments, but used orders"},
		"deadlock":         {"--timeout 5s -- producer deadlock", 3, `Hung: .*the code was in command_test.lockTwice \(test_producer_test.go:`},
		"panic":            {"--only single/write-refused@3 -- producer panic", 3, `^Crashed: the adapter exited with 2: panic: assignment to entry in nil map.*adaptProducer`},
		"a failing start":  {`-- sh -c 'echo no module named shop >&2; exit 1'`, 1, `fails without faults: the adapter exited with 1.*\| no module named shop`},
		"an early end":     {"-- true", 1, "could not tell"},
		"wrong results":    {`-- sh -c 'while read -r line; do echo "$line OK"; done'`, 1, `reported no result for its 3 records.*\| 40:order-01000001 OK.*"ID delivered"`},
		"invented results": {`-- sh -c 'while read -r line; do echo "${line#*:} delivered"; done'`, 3, `Lost: .*never connected to its cluster`},
		"endless output":   {`--timeout 1s -- sh -c 'yes & yes >&2'`, 3, `Hung: .*raise --timeout`},
		"no adapter":       {"", 2, "the adapter is missing"},
		"unknown adapter":  {"-- no-such-adapter", 127, "not found"},
		"unknown run":      {"--only sinlge -- producer safe", 2, `"sinlge" names no run`},
		"data directory":   {"--data-dir data -- producer safe", 2, "leave out the data directory"},
	})
}

func TestNoAdapterOutlivesAnInterrupt(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.expect(`minikafka test-producer -- sh -c 'trap "" INT TERM; sleep 600 & echo $$ $! >pids; kill -INT $PPID; wait'`, 130, "")
	pids, err := os.ReadFile(filepath.Join(s.dir, "pids"))
	if err != nil {
		t.Fatal(err)
	}
	for word := range strings.FieldsSeq(string(pids)) {
		stat, _ := os.ReadFile("/proc/" + word + "/stat") // An orphan may stay a zombie for a while.
		if pid, _ := strconv.Atoi(word); syscall.Kill(pid, 0) == nil && !strings.Contains(string(stat), ") Z ") {
			t.Errorf("the process %d is still running", pid)
		}
	}
}
