package shareapi

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// DescribeShareGroupOffsets serves DescribeShareGroupOffsets (90), versions 0-1. It shows the
// start offsets of share groups. v1 adds the lag (KIP-1226).
func DescribeShareGroupOffsets(r *broker.Request, q *kmsg.DescribeShareGroupOffsetsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeShareGroupOffsetsResponse)
	resp.Groups = make([]kmsg.DescribeShareGroupOffsetsResponseGroup, len(q.Groups))
	broker.Together(len(q.Groups), func(i int) {
		topics, err := describeOffsets(r, &q.Groups[i], q.Version >= 1)
		resp.Groups[i] = kmsg.DescribeShareGroupOffsetsResponseGroup{
			GroupID: q.Groups[i].GroupID, Topics: topics, ErrorCode: broker.ErrorCode(err), ErrorMessage: errorMessage(err),
		}
	})
	return resp, broker.Ended(r.Ctx)
}

func describeOffsets(
	r *broker.Request, g *kmsg.DescribeShareGroupOffsetsRequestGroup, lag bool,
) ([]kmsg.DescribeShareGroupOffsetsResponseGroupTopic, error) {
	if !r.Broker.ShareGroupsEnabled() {
		return nil, kerr.UnsupportedVersion
	}
	list, err := requestedPartitions(r, g)
	if err != nil {
		return nil, err
	}
	if g.GroupID == "" && slices.ContainsFunc(list, func(p groups.SharePartition) bool { return p.Topic != log.TopicID{} }) {
		return nil, kerr.UnknownServerError // as Kafka's persister
	}
	answers := make([]kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition, len(list))
	broker.Together(len(list), func(i int) { answers[i] = describeOffset(r, g.GroupID, list[i], lag) })
	var topics []kmsg.DescribeShareGroupOffsetsResponseGroupTopic
	for n, p := range list {
		i := slices.IndexFunc(topics, func(t kmsg.DescribeShareGroupOffsetsResponseGroupTopic) bool { return t.Topic == p.Name })
		if i < 0 {
			i = len(topics)
			topics = append(topics, kmsg.DescribeShareGroupOffsetsResponseGroupTopic{Topic: p.Name, TopicID: p.Topic})
		}
		topics[i].Partitions = append(topics[i].Partitions, answers[n])
	}
	return topics, nil
}

// requestedPartitions returns the partitions that a request names, known or not, or else all
// initialized partitions of the group.
func requestedPartitions(r *broker.Request, g *kmsg.DescribeShareGroupOffsetsRequestGroup) (list []groups.SharePartition, err error) {
	if g.Topics == nil {
		return broker.ReadGroups(r, r.Broker.GroupPartition(g.GroupID), func(s *groups.Shard, committed int64) ([]groups.SharePartition, error) {
			return s.InitializedShares(g.GroupID, committed), nil
		})
	}
	m := r.Broker.Image()
	for _, t := range g.Topics {
		var id log.TopicID
		if topic := m.Topics.Get(t.Topic); topic != nil {
			id = topic.ID
		}
		for _, n := range t.Partitions {
			list = append(list, groups.SharePartition{Topic: id, Name: t.Topic, Partition: n})
		}
	}
	return list, nil
}

// describeOffset returns start offset -1 after any error of the share coordinator.
func describeOffset(r *broker.Request, group string, p groups.SharePartition, lag bool) kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition {
	a := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopicPartition()
	a.Partition, a.StartOffset, a.Lag = p.Partition, -1, -1
	if r.Broker.Image().Topics.ByID(p.Topic) == nil {
		return a
	}
	id := sharecoordinator.Partition{Group: group, Topic: p.Topic, Partition: p.Partition}
	found, err := r.Broker.Persist(r.Ctx, id, func(s *sharecoordinator.Shard, found *sharecoordinator.State) (o coordinator.Outcome, err error) {
		*found, err = s.Summary(id)
		return o, err
	})
	if err != nil {
		return a
	}
	a.StartOffset, a.LeaderEpoch = found.Start, found.LeaderEpoch
	if !lag || found.Start < 0 || found.DeliveryComplete < 0 {
		return a
	}
	end, err := latestOffset(r, p)
	if err != nil {
		a.StartOffset, a.LeaderEpoch = 0, 0
		a.ErrorCode, a.ErrorMessage = broker.ErrorCode(err), errorMessage(err)
		return a
	}
	a.Lag = end - found.Start - int64(found.DeliveryComplete)
	return a
}

// latestOffsetWithin bounds how long the leader of a partition is asked for its latest offset.
const latestOffsetWithin = 2 * time.Second

func latestOffset(r *broker.Request, p groups.SharePartition) (offset int64, err error) {
	ctx, cancel := context.WithTimeout(r.Ctx, latestOffsetWithin)
	defer cancel()
	unreached := r.Broker.AtLeader(ctx, p.Name, p.Partition, func(_ context.Context, leader *broker.Broker) {
		var replica *replication.Replica
		if _, replica, err = leader.Partition(leader.Image(), p.Name, p.Partition); err == nil {
			var found log.TimestampOffset
			found, err = replica.LookupOffset(replication.OffsetRequest{Time: replication.TimeLatest, LeaderEpoch: -1})
			offset = found.Offset
		}
	})
	if unreached != nil {
		return -1, unreached
	}
	return offset, err
}
