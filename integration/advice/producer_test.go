package advice_test

import (
	"cmp"
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/command/reportcard"
	"github.com/minikafka/minikafka/server/audit"
)

var onlyFlag = flag.String("only", "", "the workloads or runs of the producer test, separated by commas, instead of the usual ones")

// An excuse lets a safe config have a finding in some workloads, because its program ignores a comment of that config.
type excuse struct {
	comment   duty
	kind      audit.Kind
	workloads []string
}

var excuses = []excuse{
	{sendAgain, "undelivered", []string{"single", "overlapping", "several"}},
	// On a busy machine, a long outage can outlast the 40 s after which aiokafka fails a send.
	{replaceProducer, "unrecovered", []string{"after-refusal", "long-outage", "steady-outage"}},
	{restartTransactions, "undelivered", []string{"commits"}},
	// kafka-python sometimes forgets a commit after its coordinator has crashed.
	{limitTransactions, "hung", []string{"commits"}},
}

// shortTimeouts expire in the long outage. The other libraries have no delivery timeout, or need more than a setting for it.
var shortTimeouts = map[string]string{
	"Java":               "delivery.timeout.ms=31000",
	"confluent-kafka":    "delivery.timeout.ms=31000",
	"confluent-kafka-go": "delivery.timeout.ms=31000",
	"kafka-python":       "delivery_timeout_ms=31000",
}

// TestSafeConfigsPassTheProducerTest gives the producer test each library with its printed config, and with no other setting.
// The runs in which sends fail in a stream are repeated with the oldest release that the config allows.
func TestSafeConfigsPassTheProducerTest(t *testing.T) {
	if !libraries.HasFlag() {
		t.Skip("it takes four minutes for each client: run make producers")
	}
	golang := ""
	for _, c := range libraries.Chosen(t) {
		if c.Module != "" && golang == "" {
			golang = libraries.BuildGolang(t)
		}
		t.Run(c.Name, func(t *testing.T) {
			a := advised{Client: c, program: c.Program(t, golang)}
			t.Run("with-keys", func(t *testing.T) {
				a.passes(t, libraries.ProducerTest{Mode: "produce", AfterRun: checkPartitions(t, true)})
			})
			if !a.must(giveKeys) {
				t.Run("without-keys", func(t *testing.T) {
					only := []string{"several", "steady"} // The others have one partition.
					a.passes(t, libraries.ProducerTest{Mode: "produce", WithoutKeys: true, Only: only, AfterRun: checkPartitions(t, false)})
				})
			}
			if c.Lacks != reportcard.Transactions {
				t.Run("transactions", func(t *testing.T) {
					only := []string{"commits"}
					if a.must(replaceAfterTransaction) { // That run needs many new producers.
						only = append(only, "steady-refusal")
					}
					a.passes(t, libraries.ProducerTest{Mode: "transact", Only: only})
				})
			}
			if oldest := cmp.Or(*releaseFlag, advice.Libraries[c.Name].Safe.Since); oldest != a.program.Version {
				t.Run("oldest", func(t *testing.T) {
					advised{Client: c, program: c.Release(t, a.program, oldest)}.survivesFailuresInAStream(t)
				})
			}
			if shortTimeouts[c.Name] != "" {
				t.Run("expiry", a.survivesFailuresInAStream)
			}
		})
	}
}

// survivesFailuresInAStream shortens the delivery timeout, so that the outage shows what a longer one does to the safe config.
func (a advised) survivesFailuresInAStream(t *testing.T) {
	test := libraries.ProducerTest{Mode: "produce", Only: []string{"steady-outage", "steady-refusal"}}
	a.passes(t, test, strings.Fields(shortTimeouts[a.Name])...)
}

// passes runs a test with the safe config and some further settings. It allows only the findings that the config's comment excuses.
func (a advised) passes(t *testing.T, test libraries.ProducerTest, settings ...string) {
	test.Program = a.program
	test.Program.Env = append(slices.Clip(a.program.Env), "SETTINGS="+strings.Join(slices.Concat(a.safeSettings(), settings), "\n"))
	if a.must(keepToOnePartition) {
		test.Program.Env = append(test.Program.Env, "ONE_KEY=1")
	}
	if a.must(dropDuplicates) {
		test.Accept = []string{"duplicated"}
	}
	if *onlyFlag != "" {
		test.Only = strings.Split(*onlyFlag, ",")
	}
	r := test.Run(t)
	if !r.HasChosenRuns() {
		t.Error("none of the chosen runs was made")
	}
	for _, row := range r.Workloads {
		for _, kind := range row.Failures {
			applies := func(e excuse) bool {
				return a.must(e.comment) && e.kind == kind && slices.Contains(e.workloads, row.Name)
			}
			if !slices.ContainsFunc(excuses, applies) {
				t.Errorf("%s has the finding %s", row.Name, kind)
			}
		}
	}
}

// checkPartitions returns a check of the records that steady has left. With keys, they must be in all six partitions, and
// those of a key in one. Without keys, a library may stay with one partition.
func checkPartitions(t *testing.T, hasKeys bool) func(string, minikafka.UncheckedCluster) {
	return func(run string, c minikafka.UncheckedCluster) {
		if !strings.HasPrefix(run, "steady/") {
			return
		}
		records, err := c.Records(topic)
		if err != nil {
			t.Errorf("%s: %v", run, err)
			return
		}
		used := map[int32]bool{}
		partitionOf := map[string]int32{}
		for _, r := range records {
			if (r.Key != nil) != hasKeys {
				t.Errorf("%s: a record has the key %q", run, r.Key)
				return
			}
			if before, isKnown := partitionOf[string(r.Key)]; hasKeys && isKnown && before != r.Partition {
				t.Errorf("%s: the key %s is in the partitions %d and %d", run, r.Key, before, r.Partition)
				return
			}
			partitionOf[string(r.Key)] = r.Partition
			used[r.Partition] = true
		}
		if hasKeys && len(used) != 6 {
			t.Errorf("%s has reached %d partitions, want 6", run, len(used))
		}
	}
}
