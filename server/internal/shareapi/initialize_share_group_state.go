package shareapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// InitializeShareGroupState serves InitializeShareGroupState (83), version 0. It creates the
// stored state of share-partitions. This broker's own group coordinator calls
// [broker.Broker.Persist] instead of sending this request; so it is with all requests about
// share group states.
func InitializeShareGroupState(r *broker.Request, q *kmsg.InitializeShareGroupStateRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.InitializeShareGroupStateResponse)
	if q.GroupID == "" {
		return resp, nil // as Kafka
	}
	for _, t := range q.Topics {
		out := kmsg.InitializeShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			id := sharecoordinator.Partition{Group: q.GroupID, Topic: t.TopicID, Partition: p.Partition}
			err := r.Broker.ShareState(r.Ctx, id, func(s *sharecoordinator.Shard) (coordinator.Outcome, error) {
				return s.Initialize(id, p.StateEpoch, p.StartOffset)
			})
			out.Partitions = append(out.Partitions, kmsg.InitializeShareGroupStateResponseTopicPartition{
				Partition: p.Partition, ErrorCode: broker.ErrorCode(err), ErrorMessage: errorMessage(err),
			})
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}
