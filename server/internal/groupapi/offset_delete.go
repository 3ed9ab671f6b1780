package groupapi

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// OffsetDelete serves OffsetDelete (47), version 0. It refuses unknown partitions one by one. An
// error of the group is returned even if no partition exists.
func OffsetDelete(r *broker.Request, q *kmsg.OffsetDeleteRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.OffsetDeleteResponse)
	if q.Group == "" {
		resp.ErrorCode = kerr.InvalidGroupID.Code
		return resp, nil
	}
	m := r.Broker.Image()
	existing := *q
	existing.Topics = nil
	for _, t := range q.Topics {
		partitions := t.Partitions
		t.Partitions = nil
		for _, p := range partitions {
			if broker.FindPartition(m, t.Topic, p.Partition) != nil {
				t.Partitions = append(t.Partitions, p)
			} else {
				addDeleted(resp, t.Topic, kmsg.OffsetDeleteResponseTopicPartition{
					Partition: p.Partition, ErrorCode: kerr.UnknownTopicOrPartition.Code,
				})
			}
		}
		if len(t.Partitions) > 0 {
			existing.Topics = append(existing.Topics, t)
		}
	}
	deleted, err := coordinator.Write(r.Ctx, r.Broker.Groups, r.Broker.GroupPartition(q.Group),
		func(s *groups.Shard) (*kmsg.OffsetDeleteResponse, coordinator.Outcome, error) {
			return s.DeleteOffsets(&existing)
		})
	if err != nil {
		resp.Topics, resp.ErrorCode = nil, broker.ErrorCode(err)
		return resp, broker.Ended(r.Ctx)
	}
	for _, t := range deleted.Topics {
		addDeleted(resp, t.Topic, t.Partitions...)
	}
	return resp, nil
}

// addDeleted adds partitions to an answer that has each topic once.
func addDeleted(resp *kmsg.OffsetDeleteResponse, topic string, partitions ...kmsg.OffsetDeleteResponseTopicPartition) {
	i := slices.IndexFunc(resp.Topics, func(t kmsg.OffsetDeleteResponseTopic) bool { return t.Topic == topic })
	if i < 0 {
		i = len(resp.Topics)
		resp.Topics = append(resp.Topics, kmsg.OffsetDeleteResponseTopic{Topic: topic})
	}
	resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, partitions...)
}
