package advice_test

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/explore/adapter"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/cluster"
)

// knownDefects has the workloads that a safe config may fail, because its program ignores a comment of that config.
var knownDefects = map[string]struct {
	comment   duty
	workloads []string
}{
	"kafka-go":     {sendAgain, []string{"single", "overlapping", "several"}},
	"kafka-python": {replaceProducer, []string{"after-refusal"}},
	"aiokafka":     {replaceProducer, []string{"after-refusal"}},
}

// TestSafeConfigsPassTheProducerTest gives the producer test each library with its printed config, and with no other setting.
func TestSafeConfigsPassTheProducerTest(t *testing.T) {
	if !libraries.HasFlag() {
		t.Skip("it takes a minute for each client: run make producers")
	}
	golang := libraries.BuildGolang(t)
	for _, c := range libraries.Chosen(t) {
		t.Run(c.Name, func(t *testing.T) {
			a := advised{Client: c, program: c.Program(t, golang)}
			test := producertest.Test{Topic: topic, Cluster: cluster.NewOptions(), Host: a.host, Replay: func(name string) string { return name }}
			if a.must(dropDuplicates) {
				test.Accept = []string{"duplicated"}
			}
			r, err := test.Run(t.Context())
			if err != nil || r.Err() != nil {
				t.Fatal(err, r.Err())
			}
			t.Log("\n", r)
			known := knownDefects[c.Name]
			for _, row := range r.Workloads {
				if isKnown := slices.Contains(known.workloads, row.Name) && a.must(known.comment); len(row.Failures) > 0 && !isKnown {
					t.Errorf("%s has found %v", row.Name, row.Failures)
				}
			}
		})
	}
}

func (a advised) host(stage producertest.Stage, play producertest.Play) error {
	c, err := minikafka.New(minikafka.Brokers(3), minikafka.Logger(slog.New(slog.DiscardHandler)), stage.Complete)
	if err != nil {
		return err
	}
	defer c.Close()
	env := slices.Concat(os.Environ(), a.program.Env, []string{"SETTINGS=" + strings.Join(a.safeSettings(), "\n")})
	if a.must(keepToOnePartition) {
		env = append(env, "ONE_PARTITION=1")
	}
	code := cardProgram{adapter.NewProducer(slices.Concat(a.program.Command, []string{"produce", c.Bootstrap()}), env), stage.Name}
	defer code.Kill()
	_, err = play(c, code)
	return err
}

// cardProgram gives a program of the report card its records, as lines with a partition, a value and a key.
type cardProgram struct {
	*adapter.Producer
	run string
}

func (p cardProgram) Send(records []workload.Record) {
	var lines strings.Builder
	for i, r := range records {
		partition := 0
		if strings.HasPrefix(p.run, "several/") {
			partition = i % 2
		}
		fmt.Fprintln(&lines, partition, r.ID, r.Key)
	}
	_, _ = io.WriteString(p.In, lines.String()) // It fails if the program has ended.
}
