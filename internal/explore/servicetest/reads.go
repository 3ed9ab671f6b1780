package servicetest

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/faults"
)

// fetchOffsets returns where a request reads each partition.
func fetchOffsets(q *faults.Request, body *kmsg.FetchRequest) watch.Offsets {
	offsets := watch.Offsets{}
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			offsets[accident.Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}] = max(p.FetchOffset, 0)
		}
	}
	return offsets
}

// keepLowest merges some offsets into others. A Fetch does not name its group, and a second reader may follow only the end of the
// log, so the lowest offset counts as the start.
func keepLowest(starts, offsets watch.Offsets) {
	for p, offset := range offsets {
		if start, isKnown := starts[p]; !isKnown || offset < start {
			starts[p] = offset
		}
	}
}

// noteStarts notes where an instance that has ended began to read. A late start that did no harm without faults is meant.
func (r *run) noteStarts(in *instance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	keepLowest(r.starts, in.starts)
	for p, offset := range in.starts {
		isLate := offset > 0 && r.watch.Trace().SeeksEnd && !slices.Contains(in.resumable, p.Topic) && !r.ignores(p.Topic)
		isMeant := r.first != nil && (r.first.starts[p] > 0 || !slices.Contains(r.first.committedTopics(), p.Topic))
		if isLate && !isMeant {
			r.skipped = p.Topic
		}
	}
}

// groupInput returns the positions in the partitions of which a group has got records.
func (r *run) groupInput() watch.Offsets {
	positions := r.watch.Trace().Positions
	maps.DeleteFunc(positions, func(p accident.Target, position int64) bool { return !r.owned[p] || position <= r.starts[p] })
	return positions
}

// uncommittedTopics returns the topics of which a group has got records, but has committed none.
func (r *run) uncommittedTopics() []string {
	return lists.Filter(r.topicsOf(r.groupInput()), func(topic string) bool { return !slices.Contains(r.committedTopics(), topic) })
}

// rewind sends the groups back to where they began in some topics, as if their commits had never arrived. No instance may run.
func (r *run) rewind(topics ...string) {
	groups, _ := r.Cluster.Groups() // a closed cluster has none
	for _, g := range groups {
		inject.ResetGroup(r.Cluster, g, r.starts, func(p accident.Target) bool {
			return slices.Contains(topics, p.Topic) && g.Offset(p.Topic, p.Partition) >= 0
		})
	}
}

// countMembers returns the number of members in all groups.
func (r *run) countMembers() (n int) {
	groups, _ := r.Cluster.Groups() // a closed cluster has none
	for _, g := range groups {
		n += len(g.Members)
	}
	return n
}
