package supervisor

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/partitioner"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/cluster"
)

// batchBytes is about the most that is written at once.
const batchBytes = 256 << 10

// Input are records for the program to read.
type Input struct {
	Topic string
	// Partitions is the number for a topic that does not exist.
	Partitions int
	// Records may have the partition [partitioner.Any]. They are read again when they are written, as a
	// list would take twenty times the memory of their file.
	Records iter.Seq[cluster.Record]
}

// span is some of the input of a partition, by the numbers of its records. to is excluded.
type span struct{ from, to int }

// feeder writes --input. It implements [inject.Input].
//
// The input of a partition is pending until the program first fetches from it, so that it also reaches a consumer that
// begins at the end.
type feeder struct {
	inputs  []Input
	cluster cluster.Cluster
	watch   *watch.Watch
	// awaitCluster returns when records can be written.
	awaitCluster func() error
	// partitions has their number for each topic, and starts the offsets at which their input begins.
	partitions map[string]int
	starts     map[accident.Target]int64
	// change is that of a control run, or nil.
	change *judge.Change
	// total is the number of records.
	total int

	mu      sync.Mutex // guards the following
	pending map[accident.Target]span
	// last is kept until a service has read the rest, and no accident is under way. It shows whether the service still works.
	last map[accident.Target]span
	// unready are the partitions in which the program has no position yet.
	unready map[accident.Target]bool
	// writing counts the parts that have left pending or last, and are not stored yet.
	writing int
	err     error
}

func newFeeder(inputs []Input, c cluster.Cluster, w *watch.Watch) *feeder {
	return &feeder{
		inputs: inputs, cluster: c, watch: w, awaitCluster: func() error { return nil }, partitions: map[string]int{},
		pending: map[accident.Target]span{}, last: map[accident.Target]span{}, unready: map[accident.Target]bool{},
	}
}

// prepare creates the topics, and gives each record its partition.
func (f *feeder) prepare(s scenario.Scenario, isService bool) error {
	c := f.cluster
	for _, in := range f.inputs {
		if !slices.Contains(c.Topics(), in.Topic) {
			if err := c.CreateTopic(cluster.Topic{Name: in.Topic, Partitions: in.Partitions}); err != nil {
				return fmt.Errorf("--input %s: %w", in.Topic, err)
			}
		}
	}
	f.starts = map[accident.Target]int64{}
	for _, p := range c.Status().Partitions {
		f.partitions[p.Topic]++
		f.starts[accident.Target{Topic: p.Topic, Partition: p.Partition}] = p.HighWatermark
	}
	var latest accident.Target
	for p := range f.records {
		if int(p.Partition) >= f.partitions[p.Topic] || p.Partition < 0 {
			return fmt.Errorf("--input: %s has no partition %d: create it with --topic %[1]s:%[3]d", p.Topic, p.Partition, p.Partition+1)
		}
		latest = p
		f.pending[p] = span{to: f.pending[p].to + 1}
		f.unready[p] = true
		f.total++
	}
	if isService && f.total > 1 {
		f.holdBack(s.HeldBack(), latest, s.Moment == scenario.AtIdle)
	}
	return nil
}

// givenRecords yields the user's records, each with its partition.
func (f *feeder) givenRecords(yield func(accident.Target, cluster.Record) bool) {
	index := 0
	for _, in := range f.inputs {
		for r := range in.Records {
			if !yield(accident.Target{Topic: in.Topic, Partition: partitionOf(r, index, f.partitions[in.Topic])}, r) {
				return
			}
			index++
		}
	}
}

// holdBack keeps the last few records of each partition. A partition keeps its only record if that is the latest of all, or
// if everywhere is set.
func (f *feeder) holdBack(records int, latest accident.Target, everywhere bool) {
	for p, all := range f.pending {
		if all.to > 1 || p == latest || everywhere {
			from := all.to - max(1, min(records, all.to-1))
			f.pending[p] = span{0, from}
			f.last[p] = span{from, all.to}
		}
	}
}

// partitionOf hashes a key as Kafka's producer does. Records without one take turns.
func partitionOf(r cluster.Record, index, partitions int) int32 {
	switch {
	case r.Partition != partitioner.Any:
		return r.Partition
	case r.Key == nil:
		return int32(index % partitions)
	}
	return partitioner.OfKey(r.Key, partitions)
}

// writePendingOf writes the pending input of some partitions.
func (f *feeder) writePendingOf(partitions []accident.Target) {
	for _, p := range partitions {
		f.write(f.pending, p)
	}
}

// allReady notes that the program has its position in some partitions, and reports whether it now has one for all input.
func (f *feeder) allReady(partitions []accident.Target) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range partitions {
		delete(f.unready, p)
	}
	return f.total > 0 && len(f.unready) == 0
}

func (f *feeder) First() (accident.Target, cluster.Record) {
	for p, r := range f.records {
		return p, r
	}
	return accident.Target{}, cluster.Record{}
}

func (f *feeder) WritePending() { f.writeAll(f.pending) }

func (f *feeder) WritePart(parts int) (records int) {
	f.mu.Lock()
	due := map[accident.Target]span{}
	for p, rest := range f.pending {
		size := (rest.to - rest.from + parts - 1) / parts
		due[p] = span{rest.from, rest.from + size}
		f.pending[p] = span{rest.from + size, rest.to}
		records += size
	}
	f.mu.Unlock()
	f.writeAll(due)
	return records
}

func (f *feeder) WriteNext() (isLeft bool) {
	f.writeAll(f.pending)
	f.mu.Lock()
	due := map[accident.Target]span{}
	for p, rest := range f.last {
		due[p] = span{rest.from, rest.from + 1}
		f.last[p] = span{rest.from + 1, rest.to}
	}
	maps.DeleteFunc(f.last, func(_ accident.Target, rest span) bool { return rest.from == rest.to })
	f.mu.Unlock()
	f.writeAll(due)
	return f.holdsBack()
}

func (f *feeder) WriteRest() bool {
	isLeft := f.unwritten() != ""
	f.writeAll(f.pending)
	f.writeAll(f.last)
	return isLeft
}

func (f *feeder) Partitions() map[string]int {
	counts := map[string]int{}
	for _, in := range f.inputs {
		counts[in.Topic] = f.partitions[in.Topic]
	}
	return counts
}

func (f *feeder) WriteRestToAdded() (added []accident.Target) {
	f.mu.Lock()
	partitions := slices.Collect(maps.Keys(f.last))
	f.mu.Unlock()
	for _, p := range partitions {
		to := accident.Target{Topic: p.Topic, Partition: p.Partition + int32(f.partitions[p.Topic])}
		f.writeTo(f.last, p, to)
		added = append(added, to)
	}
	return added
}

// hasPending reports whether some input waits for the program's first fetch, or is being written.
func (f *feeder) hasPending() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) > 0 || f.writing > 0
}

func (f *feeder) writeAll(from map[accident.Target]span) {
	f.mu.Lock()
	partitions := slices.Collect(maps.Keys(from))
	f.mu.Unlock()
	for _, p := range partitions {
		f.write(from, p)
	}
}

// holdsBack reports whether only the last records are still to be written.
func (f *feeder) holdsBack() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) == 0 && len(f.last) > 0
}

// release writes the last records of the partitions in which the current instance has its position.
func (f *feeder) release(positions watch.Offsets) {
	for p := range positions {
		f.write(f.last, p)
	}
}

func (f *feeder) write(from map[accident.Target]span, p accident.Target) { f.writeTo(from, p, p) }

// writeTo takes the input of a partition from pending or last, and writes it to that partition or another one.
func (f *feeder) writeTo(from map[accident.Target]span, p, to accident.Target) {
	f.mu.Lock()
	part, due := from[p]
	if !due {
		f.mu.Unlock()
		return
	}
	delete(from, p)
	f.writing++
	f.mu.Unlock()

	defer f.watch.Begin()()
	err := f.awaitCluster()
	if err == nil {
		err = f.produce(p, part, to)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.writing--
	if err != nil {
		f.err = cmp.Or(f.err, fmt.Errorf("--input: %w", err))
	}
}

// produce writes a part of a partition's input, in batches.
func (f *feeder) produce(of accident.Target, part span, to accident.Target) error {
	const overhead = 32
	var batch []cluster.Record
	index, size := -1, 0
	flush := func() (err error) {
		if len(batch) > 0 {
			_, err = f.cluster.Produce(to.Topic, to.Partition, batch...)
		}
		batch, size = batch[:0], 0
		return err
	}
	for p, r := range f.records {
		if p != of {
			continue
		}
		index++
		if index < part.from || index >= part.to {
			continue
		}
		bytes := overhead + len(r.Key) + len(r.Value)
		if size+bytes > batchBytes {
			if err := flush(); err != nil {
				return err
			}
		}
		batch = append(batch, r)
		size += bytes
	}
	return flush()
}

// unwritten names a partition whose input is still to be written, or returns "".
func (f *feeder) unwritten() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	names := lists.Map(slices.Concat(slices.Collect(maps.Keys(f.pending)), slices.Collect(maps.Keys(f.last))), accident.Target.String)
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
