package assignor

import (
	"slices"

	"github.com/minikafka/minikafka/log"
)

// Uniform balances the numbers of partitions (UniformAssignor): they differ by at most one
// if the subscriptions allow it. Within this rule members keep what they have.
type Uniform struct{}

// Name returns "uniform".
func (Uniform) Name() string { return "uniform" }

// Assign implements [Assignor].
func (Uniform) Assign(g Group) (map[string]Assignment, error) {
	if len(g.Members) == 0 {
		return map[string]Assignment{}, nil
	}
	g.Members = hashOrder(g.Members)
	if g.Homogeneous {
		return assignHomogeneous(g)
	}
	b, err := newBalancer(g)
	if err != nil {
		return nil, err
	}
	return b.assign(), nil
}

// topicPartition is a partition of a topic.
type topicPartition struct {
	topic     log.TopicID
	partition int32
}

// homogeneous assigns partitions if all members are subscribed to the same topics
// (UniformHomogeneousAssignmentBuilder). Members keep partitions up to their quota; the
// others go to the members below theirs.
type homogeneous struct {
	topics     map[log.TopicID]struct{}
	quota      int // of every member
	extra      int // number of members that may still have one more
	unassigned []topicPartition
	unfilled   []unfilled
	out        map[string]Assignment
}

type unfilled struct {
	member string
	quota  int
}

func assignHomogeneous(g Group) (map[string]Assignment, error) {
	h := &homogeneous{topics: g.Members[0].Topics, out: map[string]Assignment{}}
	if len(h.topics) == 0 {
		return h.out, nil
	}
	taken := map[topicPartition]struct{}{}
	for _, m := range g.Members {
		for id, ps := range m.Assigned {
			for _, p := range ps {
				taken[topicPartition{id, p}] = struct{}{}
			}
		}
	}
	total := 0
	for _, id := range SortedTopics(h.topics) {
		n, err := g.partitions(id)
		if err != nil {
			return nil, err
		}
		for p := range n {
			if _, ok := taken[topicPartition{id, p}]; !ok {
				h.unassigned = append(h.unassigned, topicPartition{id, p})
			}
		}
		total += int(n)
	}
	h.quota, h.extra = total/len(g.Members), total%len(g.Members)
	for i, m := range g.Members {
		h.keep(m, len(g.Members)-i)
	}
	h.assignRest()
	return h.out, nil
}

// keep gives a member the partitions it had, up to its quota. left is the number of members
// from this one on: the last ones must take the partitions beyond the quota.
func (h *homogeneous) keep(m Member, left int) {
	quota := h.quota
	extra := h.extra > 0
	if extra {
		quota++
	}
	kept := Assignment{}
	for _, id := range m.Assigned.Topics() {
		if _, ok := h.topics[id]; !ok {
			continue
		}
		ps := m.Assigned[id]
		n := min(len(ps), quota)
		quota -= n
		if n > 0 {
			kept[id] = ps[:n:n]
		}
		for _, p := range ps[n:] {
			h.unassigned = append(h.unassigned, topicPartition{id, p})
		}
	}
	if quota > 0 && extra && left > h.extra {
		quota--
		extra = false
	}
	if quota > 0 {
		h.unfilled = append(h.unfilled, unfilled{m.ID, quota})
	}
	if extra {
		h.extra--
	}
	h.out[m.ID] = kept
}

func (h *homogeneous) assignRest() {
	for _, u := range h.unfilled {
		n := min(u.quota, len(h.unassigned))
		assigned := h.out[u.member]
		for _, tp := range h.unassigned[:n] {
			// keep has clipped the shared lists, so Insert copies them.
			i, _ := slices.BinarySearch(assigned[tp.topic], tp.partition)
			assigned[tp.topic] = slices.Insert(assigned[tp.topic], i, tp.partition)
		}
		h.unassigned = h.unassigned[n:]
	}
}
