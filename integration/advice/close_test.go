package advice_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
)

// earlyCloses say what each library does with a record in its buffer, if it is closed in the quickest way that it has.
var earlyCloses = map[string]struct {
	// linger is the setting that keeps the record in the buffer.
	linger string
	// outcome is a part of what the application is told. It is "" if the library reports nothing.
	outcome string
}{
	"franz-go":           {"kgo.ProducerLinger(time.Minute)", "client closed"},
	"sarama":             {"config.Producer.Flush.Frequency = time.Second", "delivered"},
	"kafka-go":           {"writer.BatchTimeout = time.Minute", "delivered"},
	"confluent-kafka-go": {"linger.ms=60000", ""},
	"Java":               {"linger.ms=60000", "Producer is closed forcefully"},
	"confluent-kafka":    {"linger.ms=60000", ""},
	"kafka-python":       {"linger_ms=60000", ""},
	"aiokafka":           {"linger_ms=1000", "delivered"},
	"kafkajs":            {"", "delivered"}, // Its send connects again.
	"platformatic":       {"", "Connection pool is closed"},
}

// TestEarlyClose shows that each library either stores the records in its buffer when it is closed, or fails a strict test.
func TestEarlyClose(t *testing.T) {
	t.Parallel()
	chosen := libraries.All
	if libraries.HasFlag() {
		chosen = libraries.Chosen(t)
	}
	golang := ""
	for _, c := range chosen {
		if c.Module != "" && golang == "" {
			golang = libraries.BuildGolang(t)
		}
		inParallel(t, c.Name, func(t *testing.T) {
			a := advised{Client: c, program: c.Program(t, golang)}
			cluster := minikafka.Start(t, safeCluster()...)
			want := earlyCloses[c.Name].outcome
			if got := a.closeEarly(t, cluster, orders[0]); !strings.Contains(got, want) || (want == "" && got != "") {
				t.Errorf("the outcome is %q, want %q", got, want)
			}
			if want != "delivered" {
				a.failsAStrictTest(t)
			} else if stored := minikafka.Strings(cluster.Records(topic)); !slices.Equal(stored, orders[:1]) {
				t.Errorf("the log has %v", stored)
			}
		})
	}
}

// closeEarly closes a producer while it holds a record, and returns the outcome of that record.
func (a advised) closeEarly(t *testing.T, c *minikafka.Cluster, id string) string {
	if a.Name == "kafka-python" {
		// Even its quickest close begins a flush, which races with the exit. A retriable error keeps the record in the buffer.
		c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "NOT_ENOUGH_REPLICAS", Count: minikafka.Always}).Hits()
	}
	a.program.Env = append(slices.Clip(a.program.Env), "NO_FLUSH=1")
	p := a.start(t, c, "produce", append(a.safeSettings(), earlyCloses[a.Name].linger))
	p.send(id)
	_ = p.In.Close() // If that fails, the producer does not end.
	if !libraries.Await(libraries.Starting, p.Ended) {
		t.Fatalf("timed out waiting for the producer to end:\n%s", &p.log)
	}
	return p.Outcome(id)
}

const closingEnv = "MINIKAFKA_TEST_CLOSING"

// closing is the installed client that TestClosingShop runs.
type closing struct{ Command, Env []string }

func (a advised) failsAStrictTest(t *testing.T) {
	described, err := json.Marshal(closing{a.program.Command, a.program.Env})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-client="+a.Name, "-test.timeout=10m", "-test.run=^TestClosingShop$")
	cmd.Env = append(os.Environ(), closingEnv+"="+string(described))
	want := `Undelivered: "order-002"`
	if earlyCloses[a.Name].outcome == "" {
		want = `Lost: "order-002"`
	}
	out, err := cmd.CombinedOutput()
	if err == nil || !strings.Contains(string(out), want) || !strings.Contains(string(out), "FAIL: TestClosingShop/without-faults") {
		t.Errorf("want a failure with %s in the run without faults, got %v:\n%s", want, err, out)
	}
}

// TestClosingShop delivers one order, and closes a producer that still holds another.
func TestClosingShop(t *testing.T) {
	var installed closing
	if json.Unmarshal([]byte(os.Getenv(closingEnv)), &installed) != nil {
		t.Skip("TestEarlyClose runs this test in a process of its own")
	}
	a := advised{Client: libraries.Chosen(t)[0], program: libraries.Program{Command: installed.Command, Env: installed.Env}}
	strict := minikafka.Exploring(minikafka.ExploreOptions{Strict: true, Timeout: libraries.Starting})
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		_ = a.sendInTurn(t, c, "produce", orders[:1], false) // It calls Sent.
		a.sendWithoutFlush(t, c, orders[1])
	}, safeCluster(strict)...)
}

// sendWithoutFlush passes the result of [advised.closeEarly] to Sent.
func (a advised) sendWithoutFlush(t *testing.T, c *minikafka.Cluster, id string) {
	var err error
	if outcome := a.closeEarly(t, c, id); strings.HasPrefix(outcome, "failed") {
		err = errors.New(outcome)
	}
	c.Sent(topic, id, err)
}
