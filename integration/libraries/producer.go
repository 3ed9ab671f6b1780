package libraries

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/explore/adapter"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/cluster"
)

// ProducerTest gives a program the producer test, for the topic orders. The library chooses the partitions.
type ProducerTest struct {
	Program Program
	// Mode is produce or transact for a program of this package. It is "" for an adapter of the command test-producer.
	Mode string
	// WithoutKeys keeps the keys from a program of this package.
	WithoutKeys bool
	// Only and Accept are those of [producertest.Test].
	Only, Accept []string
	// AfterRun is called with the cluster of each run, unless it is nil.
	AfterRun func(name string, c minikafka.UncheckedCluster)
}

// Run logs the report, and returns it. It fails the test only if there is no verdict.
func (x ProducerTest) Run(t install.TB) *producertest.Report {
	t.Helper()
	test := producertest.Test{
		Topic: "orders", Cluster: cluster.NewOptions(), Host: x.host, Only: x.Only, Accept: x.Accept,
		Replay: func(name string) string { return name },
	}
	r, err := test.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("\n%v", r)
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	return r
}

func (x ProducerTest) host(stage producertest.Stage, play producertest.Play) error {
	c, err := minikafka.New(minikafka.Brokers(3), minikafka.Logger(slog.New(slog.DiscardHandler)), stage.Complete)
	if err != nil {
		return err
	}
	defer c.Close()
	code := x.code(c.Bootstrap())
	defer code.Kill()
	if _, err = play(c, code); err == nil && x.AfterRun != nil {
		x.AfterRun(stage.Name, c)
	}
	return err
}

// process is code under test that runs in a process of its own.
type process interface {
	workload.Code
	Kill()
}

func (x ProducerTest) code(bootstrap string) process {
	env := slices.Concat(os.Environ(), x.Program.Env)
	if x.Mode == "" {
		return adapter.NewProducer(x.Program.Command, append(env, "KAFKA_BOOTSTRAP_SERVERS="+bootstrap))
	}
	command := slices.Concat(x.Program.Command, []string{x.Mode, bootstrap})
	return cardProgram{adapter.NewProducer(command, append(env, "ANY_PARTITION=1")), x.WithoutKeys}
}

// cardProgram gives a program of this package its records. Each is a line with a value, a key, and before them a partition,
// which the program ignores because of ANY_PARTITION.
type cardProgram struct {
	*adapter.Producer
	withoutKeys bool
}

func (p cardProgram) Send(records []workload.Record) {
	var lines strings.Builder
	for _, r := range records {
		if p.withoutKeys {
			fmt.Fprintln(&lines, 0, r.ID)
		} else {
			fmt.Fprintln(&lines, 0, r.ID, r.Key)
		}
	}
	_, _ = io.WriteString(p.In, lines.String()) // It fails if the program has ended.
}
