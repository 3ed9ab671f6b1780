package shareapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// ReadShareGroupState serves ReadShareGroupState (84), version 0. It returns the stored state of
// share-partitions to the leader of an epoch, and fences earlier leaders.
func ReadShareGroupState(r *broker.Request, q *kmsg.ReadShareGroupStateRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ReadShareGroupStateResponse)
	if q.GroupID == "" {
		return resp, nil // as Kafka
	}
	for _, t := range q.Topics {
		out := kmsg.ReadShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			id := sharecoordinator.Partition{Group: q.GroupID, Topic: t.TopicID, Partition: p.Partition}
			var found sharecoordinator.State
			err := r.Broker.ShareState(r.Ctx, id, func(s *sharecoordinator.Shard) (o coordinator.Outcome, err error) {
				found, o, err = s.Read(id, p.LeaderEpoch)
				return o, err
			})
			a := kmsg.ReadShareGroupStateResponseTopicPartition{
				Partition: p.Partition, ErrorCode: broker.ErrorCode(err), ErrorMessage: errorMessage(err),
			}
			if err == nil {
				a.StateEpoch, a.StartOffset = found.StateEpoch, found.Start
				for _, b := range found.Batches {
					a.StateBatches = append(a.StateBatches, kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch{
						FirstOffset: b.First, LastOffset: b.Last, DeliveryState: int8(b.DeliveryState), DeliveryCount: b.DeliveryCount,
					})
				}
			}
			out.Partitions = append(out.Partitions, a)
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}
