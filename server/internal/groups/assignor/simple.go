package assignor

import (
	"math"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// Simple is the assignor of share groups (SimpleAssignor), in which several members may share
// a partition. Every partition has a member, and every member has a partition if its topics
// have any. If all members are subscribed to the same topics, their numbers of partitions
// differ by at most one. Within these rules members keep what they have. The result depends
// on the iteration order of Java's hash tables, as in Kafka.
type Simple struct{}

// Name returns "simple".
func (Simple) Name() string { return "simple" }

// Assign implements [Assignor]. It returns no error.
func (Simple) Assign(g Group) (map[string]Assignment, error) {
	members := hashOrder(g.Members)
	result := make(map[string]Assignment, len(members))
	for _, m := range members {
		result[m.ID] = Assignment{}
	}
	all := newHashSet(hashUUID, 16)
	for _, id := range SortedTopics(g.Assignable) {
		all.add(id)
	}
	topics := all.order()
	if g.Homogeneous {
		deal(g, subscribedTopics(topics, members), members, result, hashPartition)
		return result, nil
	}
	for _, id := range topics {
		deal(g, subscribedTopics([]log.TopicID{id}, members), members, result, func(p topicPartition) int32 { return p.partition })
	}
	return result, nil
}

func subscribedTopics(topics []log.TopicID, members []Member) []log.TopicID {
	return slices.DeleteFunc(slices.Clone(topics), func(id log.TopicID) bool {
		return !slices.ContainsFunc(members, func(m Member) bool { return m.subscribed(id) })
	})
}

func (m Member) subscribed(id log.TopicID) bool {
	_, ok := m.Topics[id]
	return ok
}

func hashPartition(p topicPartition) int32 { return 31*hashUUID(p.topic) + p.partition }

// dealer assigns the partitions of some topics to members, which it knows by their index in
// the list (SimpleHomogeneousAssignmentBuilder, and TopicAssignmentPartialBuilder of
// SimpleHeterogeneousAssignmentBuilder).
type dealer struct {
	targets []topicPartition
	// sharing is the number of members that each partition needs, quota the number of
	// partitions that each member needs.
	sharing int
	quota   []int
	// partitions are those that have had members; of and has are the assignment.
	partitions *hashSet[topicPartition]
	of         map[topicPartition]*hashSet[int]
	has        []*hashSet[topicPartition]
	// unfilled are the members below their quota.
	unfilled *hashSet[int]
}

func hashIndex(i int) int32 { return int32(i) }

// deal assigns the topics' partitions to the subscribed members.
func deal(g Group, topics []log.TopicID, members []Member, result map[string]Assignment, hash func(topicPartition) int32) {
	if len(topics) == 0 {
		return
	}
	d := &dealer{
		of: map[topicPartition]*hashSet[int]{}, has: make([]*hashSet[topicPartition], len(members)), quota: make([]int, len(members)),
		unfilled: newHashSet(hashIndex, capacityFor(len(members))),
	}
	for _, id := range topics {
		for _, p := range g.Assignable[id] {
			d.targets = append(d.targets, topicPartition{id, p})
		}
	}
	d.partitions = newHashSet(hash, capacityFor(len(d.targets)))
	d.partitions.prepends = true
	d.setQuotas(topics, members)
	for i, m := range members {
		d.has[i] = newHashSet(hash, 16)
		for _, id := range topics {
			for _, p := range m.Assigned[id] {
				d.give(i, topicPartition{id, p})
			}
		}
	}
	d.takeFromOverfilled()
	d.takeFromOvershared()
	for _, p := range d.targets {
		d.sharers(p)
	}
	d.assignRest()
	for i, m := range members {
		for _, p := range d.has[i].keys {
			result[m.ID][p.topic] = append(result[m.ID][p.topic], p.partition)
		}
		for _, ps := range result[m.ID] {
			slices.Sort(ps)
		}
	}
}

// setQuotas distributes the assignments over the subscribed members.
func (d *dealer) setQuotas(topics []log.TopicID, members []Member) {
	var subscribed []int
	for i, m := range members {
		if slices.ContainsFunc(topics, m.subscribed) {
			subscribed = append(subscribed, i)
		}
	}
	if n := len(d.targets); n > 0 {
		d.sharing = (len(subscribed) + n - 1) / n
	}
	each := float64(d.sharing*len(d.targets)) / float64(len(subscribed))
	for k, i := range subscribed {
		d.quota[i] = int(math.Ceil(each*float64(k+1))) - int(math.Ceil(each*float64(k)))
	}
}

func (d *dealer) sharers(p topicPartition) *hashSet[int] {
	if d.of[p] == nil {
		d.partitions.add(p)
		d.of[p] = newHashSet(hashIndex, 16)
	}
	return d.of[p]
}

func (d *dealer) give(member int, p topicPartition) {
	d.sharers(p).add(member)
	d.has[member].add(p)
}

func (d *dealer) takeFromOverfilled() {
	for i, has := range d.has {
		for _, p := range has.order() {
			if len(has.keys) <= d.quota[i] {
				break
			}
			has.remove(p)
			d.of[p].remove(i)
		}
	}
}

func (d *dealer) takeFromOvershared() {
	for _, p := range d.partitions.order() {
		for _, i := range d.of[p].order() {
			if len(d.of[p].keys) <= d.sharing {
				break
			}
			d.of[p].remove(i)
			d.has[i].remove(p)
		}
	}
	for i, has := range d.has {
		if len(has.keys) < d.quota[i] {
			d.unfilled.add(i)
		}
	}
}

// assignRest gives the partitions that need more members to the unfilled members, in turn.
func (d *dealer) assignRest() {
	turn, given := d.unfilled.order(), false
	for _, p := range d.partitions.order() {
		for len(d.of[p].keys) < d.sharing && len(d.unfilled.keys) > 0 {
			if len(turn) == 0 {
				if !given {
					break
				}
				turn, given = d.unfilled.order(), false
			}
			i := turn[0]
			turn = turn[1:]
			if slices.Contains(d.of[p].keys, i) {
				continue
			}
			d.give(i, p)
			given = true
			if len(d.has[i].keys) >= d.quota[i] {
				d.unfilled.remove(i)
			}
		}
	}
}
