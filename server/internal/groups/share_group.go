package groups

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// States of share groups (ShareGroupState).
const (
	shareEmpty  = "Empty"
	shareStable = "Stable"
)

// shareGroup is a share group (KIP-932, ShareGroup). It commits no offsets.
type shareGroup struct{ *modernGroup }

func (g shareGroup) state(asOf int64) string {
	if g.members.LenAt(asOf) == 0 {
		return shareEmpty
	}
	return shareStable
}

func (g shareGroup) checkCommit(commit) (partitionCheck, error) { return nil, kerr.GroupIDNotFound }
func (g shareGroup) checkFetch(*string, int32, int64) error     { return kerr.GroupIDNotFound }
func (g shareGroup) checkOffsetDelete() error                   { return kerr.GroupIDNotFound }
func (g shareGroup) expiry() func(committed) int64              { return nil }

// shareTopic is partitions of a topic, ascending.
type shareTopic struct {
	name       string
	partitions []int32
}

// shareTopics are partitions by topic.
type shareTopics map[log.TopicID]shareTopic

func (t shareTopics) has(id log.TopicID, partition int32) bool {
	return contains(t[id].partitions, partition)
}

func (t shareTopics) add(p SharePartition) {
	if !t.has(p.Topic, p.Partition) {
		ps := append(slices.Clone(t[p.Topic].partitions), p.Partition)
		slices.Sort(ps)
		t[p.Topic] = shareTopic{p.Name, ps}
	}
}

func (t shareTopics) remove(p SharePartition) {
	ps := slices.DeleteFunc(slices.Clone(t[p.Topic].partitions), func(n int32) bool { return n == p.Partition })
	if len(ps) == 0 {
		delete(t, p.Topic)
		return
	}
	t[p.Topic] = shareTopic{t[p.Topic].name, ps}
}

func (t shareTopics) list() []SharePartition {
	var list []SharePartition
	for _, id := range assignor.SortedTopics(t) {
		for _, p := range t[id].partitions {
			list = append(list, SharePartition{id, t[id].name, p, -1})
		}
	}
	return list
}

// shareStates are the partitions whose state the share coordinator keeps
// (ShareGroupStatePartitionMetadataInfo). Those in a group are shared and never changed.
type shareStates struct {
	initializing, initialized shareTopics
	// deleting are the names of topics whose states are being deleted.
	deleting map[log.TopicID]string
}

func (s *shareStates) clone() *shareStates {
	c := &shareStates{shareTopics{}, shareTopics{}, map[log.TopicID]string{}}
	maps.Copy(c.initializing, s.initializing)
	maps.Copy(c.initialized, s.initialized)
	maps.Copy(c.deleting, s.deleting)
	return c
}

func (s *shareStates) equal(o *shareStates) bool {
	same := func(a, b shareTopic) bool { return a.name == b.name && slices.Equal(a.partitions, b.partitions) }
	return maps.EqualFunc(s.initializing, o.initializing, same) && maps.EqualFunc(s.initialized, o.initialized, same) &&
		maps.Equal(s.deleting, o.deleting)
}

// existing is a copy without deleted topics.
func (s *shareStates) existing(m *election.Image) *shareStates {
	c := s.clone()
	for _, topics := range []shareTopics{c.initializing, c.initialized} {
		maps.DeleteFunc(topics, func(id log.TopicID, _ shareTopic) bool { return m.Topics.ByID(id) == nil })
	}
	maps.DeleteFunc(c.deleting, func(id log.TopicID, _ string) bool { return m.Topics.ByID(id) == nil })
	return c
}

// forgetDeletedTopics removes deleted topics from the states of share groups
// (maybeCleanupShareGroupState).
func (s *Shard) forgetDeletedTopics() {
	if len(s.outdatedStates()) > 0 {
		s.ctx.ScheduleRetried("share-topics-deleted", 0, func() (coordinator.Outcome, error) {
			return coordinator.Outcome{Records: s.outdatedStates(), Splits: true}, nil
		})
	}
}

// outdatedStates are the records of the states that have deleted topics.
func (s *Shard) outdatedStates() []coordinator.Record {
	var records []coordinator.Record
	for _, known := range s.groups.All() {
		if g, ok := known.(shareGroup); ok {
			if left := g.states.Get().existing(s.ctx.Image()); !left.equal(g.states.Get()) {
				records = append(records, g.statesRecord(left))
			}
		}
	}
	return records
}
