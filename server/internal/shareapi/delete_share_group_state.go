package shareapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// DeleteShareGroupState serves DeleteShareGroupState (86), version 0. It deletes the stored state
// of share-partitions.
func DeleteShareGroupState(r *broker.Request, q *kmsg.DeleteShareGroupStateRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DeleteShareGroupStateResponse)
	if q.GroupID == "" {
		return resp, nil // as Kafka
	}
	for _, t := range q.Topics {
		out := kmsg.DeleteShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			id := sharecoordinator.Partition{Group: q.GroupID, Topic: t.TopicID, Partition: p.Partition}
			err := r.Broker.ShareState(r.Ctx, id, func(s *sharecoordinator.Shard) (coordinator.Outcome, error) { return s.Delete(id) })
			out.Partitions = append(out.Partitions, kmsg.DeleteShareGroupStateResponseTopicPartition{
				Partition: p.Partition, ErrorCode: broker.ErrorCode(err), ErrorMessage: errorMessage(err),
			})
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}
