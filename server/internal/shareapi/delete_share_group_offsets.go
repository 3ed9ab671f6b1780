package shareapi

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// DeleteShareGroupOffsets serves DeleteShareGroupOffsets (92), version 0. It removes topics from a
// share group without members.
func DeleteShareGroupOffsets(r *broker.Request, q *kmsg.DeleteShareGroupOffsetsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DeleteShareGroupOffsetsResponse)
	m := r.Broker.Image()
	var ids []log.TopicID
	for _, t := range q.Topics {
		if topic := m.Topics.Get(t.Topic); topic != nil {
			ids = append(ids, topic.ID)
		}
	}
	errs, err := deleteTopics(r, q.GroupID, ids)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = broker.ErrorCode(err), errorMessage(err)
		return resp, broker.Ended(r.Ctx)
	}
	for _, t := range q.Topics {
		out := kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: t.Topic}
		err := error(kerr.UnknownTopicOrPartition)
		if topic := m.Topics.Get(t.Topic); topic != nil {
			if deleted, ok := errs[topic.ID]; ok {
				out.TopicID, err = topic.ID, deleted
			}
		}
		out.ErrorCode, out.ErrorMessage = broker.ErrorCode(err), errorMessage(err)
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}

// deleteTopics returns the error of each topic that the group has.
func deleteTopics(r *broker.Request, group string, ids []log.TopicID) (map[log.TopicID]error, error) {
	b := r.Broker
	if err := checkShareGroup(b, group); err != nil {
		return nil, err
	}
	partition := b.GroupPartition(group)
	found, err := coordinator.Write(r.Ctx, b.Groups, partition, func(s *groups.Shard) (map[log.TopicID][]int32, coordinator.Outcome, error) {
		return s.DeleteShareOffsets(group, ids)
	})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	var list []groups.SharePartition
	for id, partitions := range found {
		for _, p := range partitions {
			list = append(list, groups.SharePartition{Topic: id, Partition: p})
		}
	}
	errs := deleteStates(r.Ctx, b, group, list)
	var deleted []log.TopicID
	for id, err := range errs {
		if err == nil {
			deleted = append(deleted, id)
		}
	}
	err = b.Groups.Write(r.Ctx, partition, func(s *groups.Shard) (coordinator.Outcome, error) {
		return s.ShareOffsetsDeleted(group, deleted)
	})
	return errs, err
}

// deleteStates deletes the stored states of partitions, and returns the first error of each
// topic.
func deleteStates(ctx context.Context, b *broker.Broker, group string, partitions []groups.SharePartition) map[log.TopicID]error {
	errs := make([]error, len(partitions))
	broker.Together(len(errs), func(i int) {
		id := sharecoordinator.Partition{Group: group, Topic: partitions[i].Topic, Partition: partitions[i].Partition}
		_, errs[i] = b.Persist(ctx, id, func(s *sharecoordinator.Shard, _ *sharecoordinator.State) (coordinator.Outcome, error) {
			return s.Delete(id)
		})
	})
	byTopic := map[log.TopicID]error{}
	for i, p := range partitions {
		if byTopic[p.Topic] == nil {
			byTopic[p.Topic] = errs[i]
		}
	}
	return byTopic
}

// DeleteState deletes the stored state of a share group that is about to be deleted
// (GroupCoordinatorService.deleteGroups). It skips other groups, and those with members. After an
// error the group must stay: what is left of its state would fence the next group of its name.
func DeleteState(r *broker.Request, group string) error {
	b := r.Broker
	found, err := coordinator.Write(r.Ctx, b.Groups, b.GroupPartition(group), func(s *groups.Shard) ([]groups.SharePartition, coordinator.Outcome, error) {
		return s.DeleteShareGroupOffsets(group)
	})
	if err != nil {
		return err
	}
	return cmp.Or(slices.Collect(maps.Values(deleteStates(r.Ctx, b, group, found)))...)
}
