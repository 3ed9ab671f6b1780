package assignor

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf16"

	"github.com/minikafka/minikafka/log"
)

// ErrUnknownTopic is returned if a subscribed topic is missing in Group.NumPartitions
// (PartitionAssignorException).
var ErrUnknownTopic = errors.New("assignor: subscribed to a topic that does not exist")

// Partitions are partitions of a topic, ascending and without duplicates. They are shared and
// never changed.
type Partitions []int32

// Assignment is the partitions of a member, by topic. No topic has an empty list. Assignments
// are shared and never changed.
type Assignment map[log.TopicID]Partitions

// Equal reports whether both have the same partitions.
func (a Assignment) Equal(b Assignment) bool {
	return maps.EqualFunc(a, b, func(x, y Partitions) bool { return slices.Equal(x, y) })
}

// Topics returns the ids of the topics, ascending.
func (a Assignment) Topics() []log.TopicID { return SortedTopics(a) }

// SortedTopics returns the keys of a map, ascending.
func SortedTopics[V any](m map[log.TopicID]V) []log.TopicID {
	return slices.SortedFunc(maps.Keys(m), compareTopics)
}

// Member is a member of a group (MemberSubscription, MemberAssignment).
type Member struct {
	ID string
	// InstanceID is group.instance.id, or nil.
	InstanceID *string
	// Topics are the ids of the existing topics that the member is subscribed to.
	Topics map[log.TopicID]struct{}
	// Assigned is the previous target assignment.
	Assigned Assignment
}

// Group is the input of an assignor (GroupSpec, SubscribedTopicDescriber).
type Group struct {
	Members []Member
	// Homogeneous is set if all members are subscribed to the same topics
	// (SubscriptionType).
	Homogeneous bool
	// NumPartitions has the number of partitions of every topic in Member.Topics.
	NumPartitions map[log.TopicID]int32
	// Assignable are the partitions that [Simple] may assign, ascending.
	Assignable map[log.TopicID][]int32
}

// Assignor computes a new target assignment (ConsumerGroupPartitionAssignor).
type Assignor interface {
	// Name returns the name in group.consumer.assignors and in requests of members.
	Name() string
	// Assign returns the new assignments by member id; a missing member gets nothing.
	// The only error is ErrUnknownTopic.
	Assign(Group) (map[string]Assignment, error)
}

// ByName returns an assignor of consumer groups: "uniform" or "range".
func ByName(name string) (Assignor, bool) {
	for _, a := range []Assignor{Uniform{}, Range{}} {
		if a.Name() == name {
			return a, true
		}
	}
	return nil, false
}

func (g Group) partitions(id log.TopicID) (int32, error) {
	n, ok := g.NumPartitions[id]
	if !ok {
		return 0, fmt.Errorf("%w: %x", ErrUnknownTopic, id)
	}
	return n, nil
}

func compareTopics(a, b log.TopicID) int { return bytes.Compare(a[:], b[:]) }

// hashOrder returns the members in the iteration order of a Java HashMap with their ids.
func hashOrder(members []Member) []Member {
	buckets := uint32(16)
	for uint32(len(members))*4 > buckets*3 {
		buckets *= 2
	}
	type keyed struct {
		bucket uint32
		member Member
	}
	all := make([]keyed, len(members))
	for i, m := range members {
		h := javaHash(m.ID)
		all[i] = keyed{(h ^ h>>16) & (buckets - 1), m}
	}
	slices.SortFunc(all, func(a, b keyed) int {
		return cmp.Or(cmp.Compare(a.bucket, b.bucket), cmp.Compare(a.member.ID, b.member.ID))
	})
	out := make([]Member, len(all))
	for i, k := range all {
		out[i] = k.member
	}
	return out
}

// javaHash is Java's String.hashCode.
func javaHash(s string) uint32 {
	var h uint32
	for _, unit := range utf16.Encode([]rune(s)) {
		h = h*31 + uint32(unit)
	}
	return h
}
