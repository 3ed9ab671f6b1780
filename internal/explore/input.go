package explore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/internal/fixtures"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// batchBytes is about the most that is written at once.
const batchBytes = 256 << 10

// Input are records for the program to read.
type Input struct {
	Topic string
	// Partitions is the number for a topic that does not exist.
	Partitions int
	// Records may have the partition [fixtures.AnyPartition].
	Records []cluster.Record
}

// feeder writes the input of a partition when the program first fetches from it, so that it also reaches a consumer that
// begins at the end.
type feeder struct {
	ctx    context.Context
	trial  *Trial
	inputs []Input

	mu      sync.Mutex // guards the following
	pending map[accident.Target][]cluster.Record
	// last is kept until a service has read the rest, and no accident is under way. It shows whether the service still works.
	last map[accident.Target][]cluster.Record
	err  error
}

func newFeeder(ctx context.Context, t *Trial, inputs []Input) *feeder {
	return &feeder{
		ctx: ctx, trial: t, inputs: inputs,
		pending: map[accident.Target][]cluster.Record{}, last: map[accident.Target][]cluster.Record{},
	}
}

// prepare creates the topics, and gives each record its partition.
func (f *feeder) prepare(c engine.Cluster) error {
	var latest accident.Target
	total := 0
	for _, in := range f.inputs {
		if !slices.Contains(c.Topics(), in.Topic) {
			if err := c.CreateTopic(cluster.Topic{Name: in.Topic, Partitions: in.Partitions}); err != nil {
				return fmt.Errorf("--input %s: %w", in.Topic, err)
			}
		}
		partitions := len(slices.DeleteFunc(c.Status().Partitions, func(p cluster.PartitionState) bool { return p.Topic != in.Topic }))
		for _, r := range in.Records {
			latest = accident.Target{Topic: in.Topic, Partition: partitionOf(r, total, partitions)}
			if int(latest.Partition) >= partitions || latest.Partition < 0 {
				return fmt.Errorf("--input: %s has no partition %d: create it with --topic %[1]s:%[3]d", in.Topic, r.Partition, r.Partition+1)
			}
			f.pending[latest] = append(f.pending[latest], r)
			total++
		}
	}
	if n := f.trial.normal; n != nil && n.service && total > 1 {
		records := f.pending[latest]
		f.pending[latest] = records[:len(records)-1]
		f.last[latest] = records[len(records)-1:]
	}
	return nil
}

// partitionOf hashes a key as Kafka's producer does. Records without one take turns.
func partitionOf(r cluster.Record, index, partitions int) int32 {
	switch {
	case r.Partition != fixtures.AnyPartition:
		return r.Partition
	case r.Key == nil:
		return int32(index % partitions)
	}
	return int32(kgo.StickyKeyPartitioner(nil).ForTopic("").Partition(&kgo.Record{Key: r.Key}, partitions))
}

// ready writes the input of partitions in which the program has its position.
func (f *feeder) ready(partitions []accident.Target) {
	for _, p := range partitions {
		f.write(f.pending, p)
	}
}

// holdsBack reports whether only the last record is still to be written.
func (f *feeder) holdsBack() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) == 0 && len(f.last) > 0
}

// release writes the last record, if the current instance has its position there.
func (f *feeder) release(positions offsets) {
	for p := range positions {
		f.write(f.last, p)
	}
}

func (f *feeder) write(from map[accident.Target][]cluster.Record, p accident.Target) {
	f.mu.Lock()
	records, due := from[p]
	delete(from, p)
	f.mu.Unlock()
	if !due {
		return
	}
	defer f.trial.watch.begin()()
	err := f.trial.accident.Await(f.ctx)
	for len(records) > 0 && err == nil {
		n := batchLength(records)
		_, err = f.trial.cluster.Produce(p.Topic, p.Partition, records[:n]...)
		records = records[n:]
	}
	if err != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.err = cmp.Or(f.err, fmt.Errorf("--input: %w", err))
	}
}

// batchLength returns how many of the records fit into a batch: one at least.
func batchLength(records []cluster.Record) int {
	const overhead = 32
	bytes := 0
	for i, r := range records {
		bytes += overhead + len(r.Key) + len(r.Value)
		if bytes > batchBytes {
			return max(1, i)
		}
	}
	return len(records)
}

// unwritten names a partition whose input is still to be written, or returns "".
func (f *feeder) unwritten() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var names []string
	for _, p := range slices.Concat(slices.Collect(maps.Keys(f.pending)), slices.Collect(maps.Keys(f.last))) {
		names = append(names, p.String())
	}
	if len(names) == 0 {
		return ""
	}
	return slices.Min(names)
}

func (f *feeder) failure() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}
