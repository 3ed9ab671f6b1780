package assignor

import (
	"cmp"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// Range gives each member a range of the partitions of each subscribed topic
// (RangeAssignor). With equal subscriptions, a member gets the same partitions of all
// topics that have the same number of partitions (co-partitioning). Static members come
// first, by instance id, then the others by member id. The previous assignment has no
// influence.
type Range struct{}

// Name returns "range".
func (Range) Name() string { return "range" }

// rangeTopic is a topic that is being assigned.
type rangeTopic struct {
	partitions, subscribers int32
	next                    int32 // partition
	served                  int32 // subscribers
}

// Assign implements [Assignor].
func (Range) Assign(g Group) (map[string]Assignment, error) {
	members := slices.Clone(g.Members)
	slices.SortFunc(members, compareMembers)
	topics := map[log.TopicID]*rangeTopic{}
	for i := range members {
		if g.Homogeneous { // The topics of the first member are used for all.
			members[i].Topics = members[0].Topics
		}
		for id := range members[i].Topics {
			if topics[id] == nil {
				n, err := g.partitions(id)
				if err != nil {
					return nil, err
				}
				topics[id] = &rangeTopic{partitions: n}
			}
			topics[id].subscribers++
		}
	}
	out := make(map[string]Assignment, len(members))
	for _, m := range members {
		assigned := Assignment{}
		for id := range m.Topics {
			if run := topics[id].run(); len(run) > 0 {
				assigned[id] = run
			}
		}
		out[m.ID] = assigned
	}
	return out, nil
}

// run returns the partitions of the next member. The first members get one more partition
// if the number is not divisible.
func (t *rangeTopic) run() Partitions {
	n := t.partitions / t.subscribers
	if t.served < t.partitions%t.subscribers {
		n++
	}
	t.served++
	run := make(Partitions, 0, n)
	for range n {
		run = append(run, t.next)
		t.next++
	}
	return run
}

func compareMembers(a, b Member) int {
	switch {
	case a.InstanceID != nil && b.InstanceID != nil:
		return cmp.Compare(*a.InstanceID, *b.InstanceID)
	case a.InstanceID != nil:
		return -1
	case b.InstanceID != nil:
		return 1
	}
	return cmp.Compare(a.ID, b.ID)
}
