package explore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// use is what one run does with a topic.
type use struct{ exists, written, deleted bool }

var uses = []use{
	{},
	{exists: true},
	{exists: true, written: true},
	{exists: true, deleted: true},
	{exists: true, written: true, deleted: true},
}

// leavesTrace reports whether the end of a run shows that it has had the topic.
func (u use) leavesTrace() bool { return u.written || (u.exists && !u.deleted) }

// usedRun is a run with a topic. After that one, it writes to a neighbor, which has another name in each run.
type usedRun struct {
	use
	topic, neighbor string
	result          run.Result
}

// observe carries out the run on a cluster.
func (r *usedRun) observe(t *testing.T, declared bool) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	o := cluster.NewOptions()
	o.Brokers = 1
	if declared {
		o.Topics = []cluster.Topic{{Name: r.topic, Partitions: 1}}
	}
	c, err := mini.New(o)
	must(err)
	defer c.Close()
	test := TestRun{Spec: run.Spec{Baseline: scenario.NoBaseline(), Rules: judge.Rules{Test: true, Strict: true}}}
	must(test.Begin(c))
	conn, err := rawclient.Dial(t.Context(), c.Addrs()[0])
	must(err)
	defer conn.Close()
	write := func(topic string) {
		partitions := []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch("a").Bytes()}}
		_, err := conn.Request(&kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}}})
		must(err)
	}
	if r.exists && !declared {
		must(c.CreateTopic(cluster.Topic{Name: r.topic, Partitions: 1}))
	}
	if r.written {
		write(r.topic)
	}
	if r.deleted {
		must(c.DeleteTopic(r.topic))
	}
	must(c.CreateTopic(cluster.Topic{Name: r.neighbor, Partitions: 1}))
	write(r.neighbor)
	test.End(TestEnd{})
	must(test.err)
	r.result = test.result
}

// naming has the names of a topic in three runs without faults.
type naming struct {
	names    [3]string
	declared bool
}

// patterns returns each combination of uses in the three runs.
func (n naming) patterns(t *testing.T) [][]*usedRun {
	t.Helper()
	all := [][]*usedRun{nil}
	for i, neighbor := range []string{"orders-qr", "orders-st", "orders-uv"} {
		var longer [][]*usedRun
		for _, u := range uses {
			r := &usedRun{use: u, topic: n.names[i], neighbor: neighbor}
			r.observe(t, n.declared)
			for _, earlier := range all {
				longer = append(longer, append(slices.Clone(earlier), r))
			}
		}
		all = longer
	}
	return all
}

// check compares the aliases of some runs with what they show of the topic. The baseline is 1 if the test asks for FirstRun.
func (n naming) check(runs []*usedRun, baseline int, ignored string) error {
	e := explorer{rules: judge.Rules{Ignored: []string{ignored}}}
	if baseline > 0 {
		e.firstRun = &runs[0].result
	}
	e.learnAliases([]run.Result{runs[0].result, runs[1].result, runs[2].result}[baseline:], nil)

	own := runs[baseline]
	// Only a pattern can ignore an alias too.
	mayVary := func(r *usedRun) bool { return (n.declared || r.leavesTrace()) && r.topic != ignored }
	isRenamed := func(r *usedRun) bool { return mayVary(r) && r.topic != own.topic }
	varies := mayVary(own) && slices.ContainsFunc(runs, isRenamed)
	for i, r := range runs {
		want := ""
		if varies && mayVary(r) {
			want = "metrics-*"
		}
		if got := e.aliases.Match(r.result.Topics); got[r.topic] != want || got[r.neighbor] != "orders-*" {
			return fmt.Errorf("run %d has the aliases %v, want %q for %s", i, got, want, r.topic)
		}
	}
	return nil
}

func TestIdentityOfATopicInEachPatternOfUse(t *testing.T) {
	t.Parallel()
	for name, n := range map[string]naming{
		"fixed":                 {names: [3]string{"metrics-ab", "metrics-ab", "metrics-ab"}},
		"fixed and declared":    {names: [3]string{"metrics-ab", "metrics-ab", "metrics-ab"}, declared: true},
		"random":                {names: [3]string{"metrics-ab", "metrics-cd", "metrics-ef"}},
		"random and declared":   {names: [3]string{"metrics-ab", "metrics-cd", "metrics-ef"}, declared: true},
		"clock that ticks soon": {names: [3]string{"metrics-41", "metrics-42", "metrics-42"}},
		"clock that ticks late": {names: [3]string{"metrics-41", "metrics-41", "metrics-42"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, runs := range n.patterns(t) {
				for _, ignored := range []string{"other", n.names[1], "metrics-*"} {
					for baseline := range 2 {
						if err := n.check(runs, baseline, ignored); err != nil {
							t.Fatalf("%+v, %+v, %+v, baseline %d, ignoring %s: %v", runs[0].use, runs[1].use, runs[2].use, baseline, ignored, err)
						}
					}
				}
			}
		})
	}
}
