package engine_test

import (
	"os"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/internal/testkit/overlap"
)

func TestMain(m *testing.M) {
	overlap.Allow()
	os.Exit(m.Run())
}

// stage is a cluster with the test that uses it.
type stage struct {
	*minikafka.Cluster
	t minikafka.TB
}

func start(t minikafka.TB, opts ...minikafka.Option) stage {
	return stage{minikafka.Start(t, opts...), t}
}

func check(t minikafka.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func newShared(t *testing.T) minikafka.UncheckedCluster {
	t.Helper()
	shared, err := minikafka.New(minikafka.Brokers(3), minikafka.Topic("orders", 1))
	check(t, err)
	t.Cleanup(func() { check(t, shared.Close()) })
	return shared
}

// sharingTest is a test on a shared cluster, with a part of its failure and of its log. "" means that it has none.
type sharingTest struct {
	steps       []func(stage)
	option      minikafka.Option
	fails, logs string
	omits       string // from both
}

func (s sharingTest) run(t *testing.T, shared minikafka.UncheckedCluster) {
	t.Helper()
	r := &faketest.T{}
	faketest.Run(func() {
		c := stage{minikafka.Use(r, shared, s.option), r}
		for _, step := range s.steps {
			step(c)
		}
	})
	r.End()
	log := strings.Join(r.Logs, "\n")
	says := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
	if !says(r.Failure, s.fails) || !says(log, s.logs) || (s.omits != "" && strings.Contains(r.Failure+log, s.omits)) {
		t.Errorf("failed with %q and logged %q, want %q and %q without %q", r.Failure, log, s.fails, s.logs, s.omits)
	}
}
