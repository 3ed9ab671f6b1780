package supervisor

import (
	"maps"

	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/cluster"
)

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
