package supervisor

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file changes the input for a control run, which withholds or repeats records or calls, as an experiment's control does.
// It has nothing to do with the control socket of the command.

// records yields the records of this run, each with its partition. A control run withholds or repeats some.
func (f *feeder) records(yield func(accident.Target, cluster.Record) bool) {
	if f.change == nil {
		f.givenRecords(yield)
		return
	}
	placed := func(yield func(judge.Place, cluster.Record) bool) {
		next := maps.Clone(f.starts)
		f.givenRecords(func(p accident.Target, r cluster.Record) bool {
			next[p]++
			return yield(judge.Place{Topic: p.Topic, Partition: p.Partition, Offset: next[p] - 1}, r)
		})
	}
	judge.Apply(*f.change, placed)(func(p judge.Place, r cluster.Record) bool {
		return yield(accident.Target{Topic: p.Topic, Partition: p.Partition}, r)
	})
}

// rewrite replaces a topic that --setup has filled by one with the input of a control run.
func rewrite(c cluster.Cluster, topic string, change judge.Change) error {
	records, err := c.Records(topic)
	if err != nil {
		return err
	}
	if err := recreate(c, topic); err != nil {
		return err
	}
	placed := func(yield func(judge.Place, cluster.Record) bool) {
		for _, r := range records {
			if !yield(judge.Place{Topic: topic, Partition: r.Partition, Offset: r.Offset}, r) {
				return
			}
		}
	}
	var changed []cluster.Record
	for _, r := range judge.Apply(change, placed) {
		changed = append(changed, r)
	}
	f := newFeeder([]Input{{Topic: topic, Records: slices.Values(changed)}}, c, watch.New(nil))
	if err := f.prepare(scenario.Scenario{}, false); err != nil {
		return err
	}
	f.WritePending()
	return f.failure()
}

// recreate replaces a topic by an empty one with the same partitions and configs.
func recreate(c cluster.Cluster, topic string) error {
	configs, err := engine.Of(c).TopicConfigs(topic)
	if err != nil {
		return err
	}
	empty := cluster.Topic{Name: topic, Configs: configs}
	for _, p := range c.Status().Partitions {
		if p.Topic == topic {
			empty.Partitions++
		}
	}
	if err := c.DeleteTopic(topic); err != nil {
		return err
	}
	return c.CreateTopic(empty)
}

// callNumbers returns the numbers of the calls of a run. change is that of a control run, or nil.
func callNumbers(calls int, change *judge.Change) (numbers []int) {
	if change == nil {
		change = &judge.Change{}
	}
	all := func(yield func(judge.Place, int) bool) {
		for number := 1; number <= calls; number++ {
			if !yield(judge.Place{Offset: int64(number)}, number) {
				return
			}
		}
	}
	for _, number := range judge.Apply(*change, all) {
		numbers = append(numbers, number)
	}
	return numbers
}
