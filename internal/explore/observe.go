package explore

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// observation is what a run has done.
type observation struct {
	trace
	outputs   map[string]output // by the topics that the program has written to
	replicas  map[string]int
	brokers   int
	groups    int
	committed int64
}

// output is what a consumer with read_committed finds in a topic. Keys and headers are left out, as they often have random ids.
type output struct {
	values map[string]int
	count  int64
	// placement counts the records by partition.
	placement map[int32]int
	// spare is set if all records are in one of several partitions, which a sticky partitioner chooses at random.
	spare bool
	// thinned is set if records were deleted.
	thinned bool
}

func (t *Trial) observe() error {
	o := observation{
		trace: t.watch.snapshot(), outputs: map[string]output{}, replicas: map[string]int{}, brokers: len(t.cluster.Brokers()), committed: t.committed(),
	}
	for _, topic := range t.cluster.Topics() {
		if all := wholeTopic(topic); o.seen[all] == o.prepared[all] {
			continue
		}
		records, err := t.cluster.Records(topic)
		if err != nil {
			return err
		}
		out := output{values: map[string]int{}, count: int64(len(records)), placement: map[int32]int{}}
		for _, r := range records {
			out.values[string(r.Value)]++
			out.placement[r.Partition]++
		}
		o.outputs[topic] = out
	}
	for _, p := range t.cluster.Status().Partitions {
		if out, is := o.outputs[p.Topic]; is {
			out.spare = out.spare || p.Partition > 0 && len(out.placement) == 1
			out.thinned = out.thinned || p.LogStart > 0
			o.outputs[p.Topic], o.replicas[p.Topic] = out, len(p.Replicas)
		}
	}
	groups, err := t.cluster.Groups()
	o.groups = len(groups)
	t.observed = o
	return err
}

// committed is the sum of the offsets of all groups.
func (t *Trial) committed() (sum int64) {
	groups, _ := t.cluster.Groups() // a closed cluster has none
	for _, g := range groups {
		for _, o := range g.Offsets {
			sum += max(0, o.Offset)
		}
	}
	return sum
}

// openTransaction reports whether records wait for a commit.
func (t *Trial) openTransaction() bool {
	all, _ := t.cluster.Transactions() // a closed cluster has none
	return slices.ContainsFunc(all, func(s cluster.TransactionState) bool { return s.State == "Ongoing" })
}

// expected returns what the user expects, and for other topics what they got without faults.
func (t *Trial) expected() []audit.Expectation {
	all := slices.Clone(t.options.Expect)
	if t.Faultless() {
		return all
	}
	for topic, want := range t.normal.outputs {
		if t.options.expects(topic) || t.normal.erratic[topic] {
			continue
		}
		x := audit.Expectation{Topic: topic, Count: want.count}
		// New values mean a clock that was too coarse to differ between the runs without faults.
		if got := t.observed.outputs[topic]; !t.normal.random[topic] && !maps.Equal(want.values, got.values) && want.covers(got) {
			x.Count, x.Records = 0, want.records()
		}
		all = append(all, x)
	}
	return all
}

// covers reports whether the other output has no new values.
func (o output) covers(other output) bool {
	for value := range other.values {
		if o.values[value] == 0 {
			return false
		}
	}
	return true
}

func (o output) records() (all []log.Record) {
	for _, value := range slices.Sorted(maps.Keys(o.values)) {
		all = append(all, slices.Repeat([]log.Record{{Value: []byte(value)}}, o.values[value])...)
	}
	return all
}

// ofStreams reports whether a topic has the state of Kafka Streams, whose records depend on its caches.
func ofStreams(topic string) bool {
	return strings.HasSuffix(topic, "-changelog") || strings.HasSuffix(topic, "-repartition")
}
