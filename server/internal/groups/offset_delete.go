package groups

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// DeleteOffsets handles OffsetDelete (OffsetMetadataManager.deleteOffsets). The caller has
// removed unknown partitions.
func (s *Shard) DeleteOffsets(q *kmsg.OffsetDeleteRequest) (*kmsg.OffsetDeleteResponse, coordinator.Outcome, error) {
	g, err := s.group(q.Group, timeline.Latest)
	if err != nil {
		return nil, coordinator.Outcome{}, err
	}
	if err := g.checkOffsetDelete(); err != nil {
		return nil, coordinator.Outcome{}, err
	}
	resp := kmsg.NewPtrOffsetDeleteResponse()
	var o coordinator.Outcome
	for _, t := range q.Topics {
		a := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
		subscribed := g.subscribed(t.Topic)
		for _, p := range t.Partitions {
			b := kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition}
			at := topicPartition{t.Topic, p.Partition}
			_, there := s.offsets.groups.at(timeline.Latest, q.Group, at)
			switch {
			case subscribed:
				b.ErrorCode = kerr.GroupSubscribedToTopic.Code
			case there || s.offsets.unstable(q.Group, at):
				o.Records = append(o.Records, offsetTombstone(q.Group, at))
			}
			a.Partitions = append(a.Partitions, b)
		}
		resp.Topics = append(resp.Topics, a)
	}
	return resp, o, nil
}

// DeleteGroups deletes groups and their offsets (GroupCoordinatorShard.deleteGroups).
func (s *Shard) DeleteGroups(ids []string) ([]kmsg.DeleteGroupsResponseGroup, coordinator.Outcome, error) {
	var answers []kmsg.DeleteGroupsResponseGroup
	var o coordinator.Outcome
	for _, id := range ids {
		g, err := s.group(id, timeline.Latest)
		if err == nil && !g.empty() {
			err = kerr.NonEmptyGroup
		}
		if err == nil {
			o.Records = g.tombstones(s.offsets.tombstones(id, o.Records))
			g.cancelTimers(s)
		}
		answers = append(answers, kmsg.DeleteGroupsResponseGroup{Group: id, ErrorCode: errorCode(err)})
	}
	return answers, o, nil
}
