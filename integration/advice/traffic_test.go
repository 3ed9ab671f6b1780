package advice_test

import (
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/base/notify"
)

var fourOrders = append(slices.Clip(orders), "order-004")

// survivesEachTraffic explores the kinds of traffic that the comments of the safe config allow.
func (a advised) survivesEachTraffic(t *testing.T) {
	explore := func(name string, x minikafka.ExploreOptions, test func(*testing.T, *minikafka.Cluster)) {
		inParallel(t, name, func(t *testing.T) {
			minikafka.Explore(t, test, a.strictly("produce", x), minikafka.LogLevel(slog.LevelError),
				minikafka.Topic(topic, 6, minikafka.TopicConfig("min.insync.replicas", "2")))
		})
	}
	pair := []int{0, 3} // These partitions have one leader, so they can share a request.
	if a.must(keepToOnePartition) {
		pair = []int{0, 0}
	}
	second := slices.Repeat(pair, 2)
	if a.must(sendAgain) { // Its adapter may split the records of a partition. The later one would then overtake a resend.
		second = pair
	}
	explore("batches", minikafka.ExploreOptions{}, a.inBatches(pair, second))
	// Neither code that awaits each send nor code that sends failed records again can keep many sends under way.
	if !a.must(keepToOnePartition) && !a.must(sendAgain) {
		explore("backlog", minikafka.ExploreOptions{Runs: 30}, a.inBatches(slices.Repeat([]int{0, 1, 2, 3, 4, 5}, 20)))
		explore("overlapping", minikafka.ExploreOptions{Runs: 30}, func(t *testing.T, c *minikafka.Cluster) {
			a.start(t, c, "produce", a.safeSettings()).sendOverlapping(c, fourOrders)
		})
	}
}

// inBatches returns a test that sends each batch at once, and then awaits its results. A batch has the partitions of its records.
func (a advised) inBatches(batches ...[]int) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		p := a.start(t, c, "produce", a.safeSettings())
		sent := 0
		for _, partitions := range batches {
			var lines []string
			for _, partition := range partitions {
				sent++
				lines = append(lines, fmt.Sprintf("%d order-%03d", partition, sent))
			}
			lines = p.sendTogether(c, lines)
			for len(lines) > 0 && a.must(sendAgain) && notify.Sleep(t.Context(), 3*time.Second) {
				p = a.start(t, c, "produce", a.safeSettings()) // An adapter has only one outcome for each id.
				lines = p.sendTogether(c, lines)
			}
			if len(lines) > 0 { // Some libraries need a new producer after an error.
				return
			}
		}
	}
}

// sendTogether gives the adapter some lines in one write, and returns those whose records have failed.
func (p *advisedProducer) sendTogether(c *minikafka.Cluster, lines []string) (failed []string) {
	fmt.Fprintln(p.In, strings.Join(lines, "\n"))
	for _, line := range lines {
		_, id, _ := strings.Cut(line, " ")
		err := p.result(id)
		c.Sent(topic, id, err)
		if err != nil {
			failed = append(failed, line)
		}
	}
	return failed
}

// inFlight are producers with acks=all. fix is a pattern for the remedy of their wrong order, or "" if they must pass.
var inFlight = []struct{ client, settings, fix string }{
	{"franz-go", "kgo.DisableIdempotentWrite() kgo.MaxProduceRequestsInflightPerBroker(5)", `Remove kgo.DisableIdempotentWrite`},
	{"franz-go", "kgo.DisableIdempotentWrite()", ""},
	{"franz-go", "kgo.RequiredAcks(kgo.AllISRAcks())", ""},
	{"confluent-kafka", "max.in.flight=5", `Set enable.idempotence=true`},
	{"confluent-kafka", "max.in.flight=1", `Set enable.idempotence=true`},
	{"confluent-kafka", "max.in.flight=5 enable.idempotence=true", ""},
}

// TestAdviceCuresRequestsInFlight replays a strict pause in a process of its own. It also runs with MINIKAFKA_ENGINE=kafka.
func TestAdviceCuresRequestsInFlight(t *testing.T) {
	t.Parallel()
	golang := libraries.BuildGolang(t)
	for _, c := range libraries.Chosen(t) {
		for _, row := range inFlight {
			if row.client != c.Name {
				continue
			}
			inParallel(t, c.Name+"/"+row.settings, func(t *testing.T) {
				cmd := exec.CommandContext(t.Context(), os.Args[0], "-client="+c.Name, "-test.timeout=15m", "-test.run=^TestOverlappingShop$/^pause@orders$/^0_2$")
				cmd.Env = append(os.Environ(), settingsEnv+"="+row.settings, golangEnv+"="+golang)
				out, err := cmd.CombinedOutput()
				isReordered := regexp.MustCompile(`(?s)Reordered: .*leads\s+again.*fix +` + row.fix).Match(out)
				if (err == nil) != (row.fix == "") || (err != nil && !isReordered) {
					t.Errorf("want the fix %q, got %v:\n%s", row.fix, err, out)
				}
			})
		}
	}
}

const (
	settingsEnv = "MINIKAFKA_TEST_SETTINGS"
	golangEnv   = "MINIKAFKA_TEST_GOLANG"
)

func TestOverlappingShop(t *testing.T) {
	settings := strings.Fields(os.Getenv(settingsEnv))
	if len(settings) == 0 {
		t.Skip("TestAdviceCuresRequestsInFlight runs this test in a process of its own")
	}
	library := libraries.Chosen(t)[0]
	a := advised{Client: library, program: library.Program(t, os.Getenv(golangEnv))}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		a.start(t, c, "produce", settings).sendOverlapping(c, fourOrders)
	}, safeCluster(a.strictly("produce", minikafka.ExploreOptions{Accept: []string{"duplicated"}}))...)
}
