package groups

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// FetchOffsets returns a group's offsets as of an offset of the shard's log
// (OffsetMetadataManager.fetchOffsets, fetchAllOffsets). For clients that require stable
// offsets, asOf is timeline.Latest. Null topics mean all topics.
func (s *Shard) FetchOffsets(q *kmsg.OffsetFetchRequestGroup, asOf int64) (kmsg.OffsetFetchResponseGroup, error) {
	resp := kmsg.OffsetFetchResponseGroup{Group: q.Group}
	g, err := s.group(q.Group, asOf)
	if err == nil {
		err = g.checkFetch(q.MemberID, q.MemberEpoch, asOf)
	}
	known := !errors.Is(err, kerr.GroupIDNotFound)
	if known && err != nil {
		return resp, err
	}
	if q.Topics == nil {
		if known {
			resp.Topics = s.allOffsets(q.Group, asOf)
		}
		return resp, nil
	}
	for _, t := range q.Topics {
		a := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			c, ok := s.offsets.groups.at(asOf, q.Group, topicPartition{t.Topic, p})
			if !known || !ok || otherTopic(c.topicID, t.TopicID) || s.deleting[c.topicID] {
				c = noOffset
			}
			a.Partitions = append(a.Partitions, s.offset(q.Group, topicPartition{t.Topic, p}, c, asOf))
		}
		resp.Topics = append(resp.Topics, a)
	}
	return resp, nil
}

// otherTopic reports whether an offset was committed for another topic with the same name.
// Only a coordinator that sees a topic's deletion removes its offsets. As in Kafka, clients that
// ask by name get those that remain.
func otherTopic(committed, asked [16]byte) bool {
	return committed != [16]byte{} && asked != [16]byte{} && committed != asked
}

// allOffsets returns the offsets sorted by topic and partition.
func (s *Shard) allOffsets(group string, asOf int64) []kmsg.OffsetFetchResponseGroupTopic {
	offsets, ok := s.offsets.groups.GetAt(asOf, group)
	if !ok {
		return nil
	}
	all := maps.Collect(offsets.AllAt(asOf))
	maps.DeleteFunc(all, func(_ topicPartition, c committed) bool { return s.deleting[c.topicID] })
	partitions := slices.SortedFunc(maps.Keys(all), func(a, b topicPartition) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	})
	var topics []kmsg.OffsetFetchResponseGroupTopic
	for _, p := range partitions {
		if n := len(topics); n == 0 || topics[n-1].Topic != p.topic {
			topics = append(topics, kmsg.OffsetFetchResponseGroupTopic{Topic: p.topic})
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, s.offset(group, p, all[p], asOf))
	}
	return topics
}

// noOffset is what clients get for a partition without an offset.
var noOffset = committed{offset: -1, leaderEpoch: -1}

// offset is the response for a partition. Clients that require stable offsets get an error
// while a transaction is open.
func (s *Shard) offset(group string, p topicPartition, c committed, asOf int64) kmsg.OffsetFetchResponseGroupTopicPartition {
	a := kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p.partition}
	if asOf == timeline.Latest && s.offsets.unstable(group, p) {
		c, a.ErrorCode = noOffset, kerr.UnstableOffsetCommit.Code
	}
	a.Offset, a.LeaderEpoch, a.Metadata = c.offset, max(c.leaderEpoch, -1), new(c.metadata)
	return a
}
