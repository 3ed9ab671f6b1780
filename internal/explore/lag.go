package explore

import (
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/fetched"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// deliveries has the offset after the last record that the current instance was sent, for each partition.
type deliveries struct {
	mu   sync.Mutex
	ends offsets
}

// add notes the records in a response, and returns their topics.
func (d *deliveries) add(q *faults.Request, response kmsg.Response) (topics []string) {
	result, is := response.(*kmsg.FetchResponse)
	if !is {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ends == nil {
		d.ends = offsets{}
	}
	for _, t := range result.Topics {
		for _, p := range t.Partitions {
			if end := endOf(p.RecordBatches); end > 0 {
				at := accident.Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}
				d.ends[at] = end
				topics = append(topics, at.Topic)
			}
		}
	}
	return topics
}

// endOf returns the offset after the last whole batch, or 0.
func endOf(batches []byte) (end int64) {
	for b := range fetched.Batches(batches) {
		end = fetched.NextOffset(&b)
	}
	return end
}

func (d *deliveries) snapshot() offsets {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.ends)
}

func (d *deliveries) restart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.ends)
}

// isLookup reports whether a topic was filled before the program started, whose work comes from elsewhere. A new
// instance need not read such a topic again.
func (s *supervisor) isLookup(topic string, t trace) bool {
	hasOtherWork := len(s.Inputs) > 0 || s.Drive != ""
	return hasOtherWork && !s.isInput(topic) && t.seen[wholeTopic(topic)] == 0
}

func (s *supervisor) isInput(topic string) bool {
	return slices.ContainsFunc(s.Inputs, func(in Input) bool { return in.Topic == topic })
}

// unread counts the records of the program's work that are ahead of its positions, except in some topics.
func (s *supervisor) unread(t trace, except ...string) (records int, err error) {
	r := s.run
	positions, err := s.positions(t)
	if err != nil {
		return 0, err
	}
	for _, p := range r.cluster.Status().Partitions {
		at := accident.Target{Topic: p.Topic, Partition: p.Partition}
		from := max(positions[at], p.LogStart)
		if from >= p.HighWatermark || slices.Contains(except, p.Topic) || !s.mustRead(p.Topic, t) {
			continue
		}
		count, err := r.countFrom(at, from)
		if err != nil {
			return 0, err
		}
		records += count
	}
	return records, nil
}

// mustRead reports whether the program is only done when it has read all of a topic.
func (s *supervisor) mustRead(topic string, t trace) bool {
	r := s.run
	return !s.isLookup(topic, t) && !r.watch.ignores(topic) && r.isSource(topic, t)
}

// positions returns how far the program has come in each partition.
func (s *supervisor) positions(t trace) (offsets, error) {
	groups, err := s.run.cluster.Groups()
	if err != nil {
		return nil, err
	}
	positions := furthest(committedOffsets(groups, t.groups), t.starts, s.polls.positions(t.positions))
	if len(t.joins) == 0 {
		// A consumer that has chosen its partitions may stop as soon as it has the records that it has asked for.
		positions = furthest(positions, s.deliveries.snapshot())
	}
	return positions, nil
}

// furthest returns the highest offset of each partition.
func furthest(all ...offsets) offsets {
	highest := offsets{}
	for _, some := range all {
		for p, offset := range some {
			highest[p] = max(highest[p], offset)
		}
	}
	return highest
}

// topicWithMarker returns one of the topics in which the last offset of a partition holds no record for a consumer, or "".
func (r *Run) topicWithMarker(topics map[string]bool) string {
	for _, p := range r.cluster.Status().Partitions {
		if !topics[p.Topic] || p.HighWatermark <= p.LogStart {
			continue
		}
		records, err := r.countFrom(accident.Target{Topic: p.Topic, Partition: p.Partition}, p.HighWatermark-1)
		if err == nil && records == 0 {
			return p.Topic
		}
	}
	return ""
}

// countFrom counts the committed records of a partition, from an offset on. Transaction markers do not count.
func (r *Run) countFrom(p accident.Target, offset int64) (count int, err error) {
	reading := cluster.Reading{
		Topic: p.Topic, Partitions: []int32{p.Partition},
		Next: map[int32]int64{p.Partition: offset}, Ends: map[int32]int64{},
	}
	for {
		some, err := r.cluster.Read(&reading)
		if err != nil || len(some) == 0 {
			return count, err
		}
		for _, record := range some {
			if record.Offset >= offset {
				count++
			}
		}
	}
}
