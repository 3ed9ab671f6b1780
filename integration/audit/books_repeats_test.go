package audit_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// An application repeats itself on purpose. Its steps are lists of values; an empty one starts the program again.
type application struct {
	name  string
	steps func(r *rand.Rand) [][]int
}

var applications = []application{
	{"replay", func(r *rand.Rand) [][]int {
		orders := r.Perm(1 + r.IntN(2000))
		return [][]int{{-1}, orders, orders, {-2}}
	}},
	{"two runs", func(r *rand.Rand) [][]int {
		orders := r.Perm(1 + r.IntN(200))
		return [][]int{orders, nil, orders}
	}},
	{"heartbeats", func(*rand.Rand) [][]int { return slices.Repeat([][]int{{0}}, 8) }},
	{"few repeats", func(r *rand.Rand) [][]int {
		orders := r.Perm(300)
		return [][]int{orders[:100], orders[100:200], orders[100+r.IntN(100):][:3], orders[200:]}
	}},
}

// faultElsewhere stages a fault that touches none of the producer's records, which are on the brokers 0 and 1.
func faultElsewhere(c *minikafka.Cluster, r *rand.Rand) {
	switch r.IntN(3) {
	case 0:
		c.Broker(2).Crash()
		c.Broker(2).Restart()
	case 1:
		c.Broker(2).Pause()
		c.Broker(2).Resume()
	case 2:
		c.Broker(2).CloseClientConnections()
	}
}

// TestBooksOfRepeats lets each client send equal records on purpose, with no fault or with faults that do not
// concern it. The log must have exactly what was sent, and the audit must have no finding.
func TestBooksOfRepeats(t *testing.T) {
	t.Parallel()
	golang, seeds := libraries.BuildGolang(t), seed.Several(t, 1)
	var runs, records atomic.Int64
	t.Cleanup(func() {
		t.Logf("%d runs with %d records, of applications that repeat themselves", runs.Load(), records.Load())
	})
	for i, c := range libraries.All {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			installed := c.Program(t, golang)
			for _, s := range seeds {
				r := rand.New(rand.NewPCG(s, uint64(i)))
				app := applications[r.IntN(len(applications))]
				settings := producerSettings[r.IntN(len(producerSettings))]
				withFaults, proxied := r.IntN(2) == 0, r.IntN(2) == 0
				p := installed
				p.Env = slices.Concat(p.Env, settings.env)
				t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d,%s,%s,faults=%v,proxy=%v", s, app.name, settings.name, withFaults, proxied), func(t *testing.T) {
					t.Parallel()
					x := newRepeater(t, p, proxied)
					for _, values := range app.steps(r) {
						x.step(values)
						if withFaults {
							faultElsewhere(x.Cluster, r)
						}
					}
					x.check()
					runs.Add(1)
					records.Add(int64(len(x.values)))
				})
			}
		})
	}
}

// repeater is the run of an application.
type repeater struct {
	run
	front  *minikafka.Cluster
	values []string // all that were sent
}

func newRepeater(t *testing.T, p libraries.Program, proxied bool) *repeater {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.WaitTimeout(libraries.Starting), minikafka.Topic("other", 1, minikafka.Replicas(0, 2)),
		minikafka.Topic(topic, partitions, minikafka.Replicas(0, 0, 1), minikafka.Replicas(1, 1, 0), minikafka.Replicas(2, 0, 1)))
	x := &repeater{run: run{Cluster: c, t: t, program: p}, front: c}
	if proxied {
		x.front = minikafka.Connect(t, c.Addrs()...)
	}
	x.producer = start(t, p, "produce", x.front.Bootstrap())
	return x
}

// step sends values, and waits until they are stored. Without values, it starts the program again.
func (x *repeater) step(values []int) {
	if len(values) == 0 {
		x.end()
		x.producer = start(x.t, x.program, "produce", x.front.Bootstrap())
	}
	for _, n := range values {
		fmt.Fprintln(x.producer.In, max(n, 0)%partitions, n)
		x.values = append(x.values, strconv.Itoa(n))
	}
	isStored := func() bool { return len(x.Records(topic)) >= len(x.values) }
	libraries.Await(libraries.Starting, func() bool { return isStored() || x.failure() != "" })
	if !isStored() {
		x.t.Fatalf("%d of %d records are stored, and the producer says %q:\n%v", len(x.Records(topic)), len(x.values), x.failure(), x.front.Audit())
	}
}

// failure returns what the program has printed about one of the records that have failed, or "".
func (x *repeater) failure() string {
	for _, value := range x.values {
		if outcome := x.producer.Outcome(value); strings.HasPrefix(outcome, "failed") {
			return outcome
		}
	}
	return ""
}

func (x *repeater) end() {
	_ = x.producer.In.Close() // or it has ended
	if !libraries.Await(libraries.Patience, x.producer.Ended) {
		x.t.Fatal("the producer has not ended")
	}
}

func (x *repeater) check() {
	x.end()
	report := x.front.Audit()
	stored := minikafka.Strings(x.Records(topic))
	if !slices.Equal(slices.Sorted(slices.Values(stored)), slices.Sorted(slices.Values(x.values))) {
		x.t.Fatalf("the log has %d records, which are not the %d that were sent:\n%v", len(stored), len(x.values), report)
	}
	if len(report.Findings) > 0 {
		x.t.Errorf("nothing has happened to the records, but the audit says:\n%v", report)
	}
}
