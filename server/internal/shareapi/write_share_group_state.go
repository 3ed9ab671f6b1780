package shareapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/share"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// WriteShareGroupState serves WriteShareGroupState (85), versions 0-1. It stores what the leaders
// of partitions have changed in the state of share-partitions. v1 adds the delivery complete
// count.
func WriteShareGroupState(r *broker.Request, q *kmsg.WriteShareGroupStateRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.WriteShareGroupStateResponse)
	if q.GroupID == "" {
		return resp, nil // as Kafka
	}
	for _, t := range q.Topics {
		out := kmsg.WriteShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			id := sharecoordinator.Partition{Group: q.GroupID, Topic: t.TopicID, Partition: p.Partition}
			w := sharecoordinator.State{StateEpoch: p.StateEpoch, LeaderEpoch: p.LeaderEpoch, Start: p.StartOffset, DeliveryComplete: -1}
			if q.Version >= 1 {
				w.DeliveryComplete = p.DeliveryCompleteCount
			}
			for _, b := range p.StateBatches {
				w.Batches = append(w.Batches, share.StateBatch{
					First: b.FirstOffset, Last: b.LastOffset, DeliveryState: share.RecordState(b.DeliveryState), DeliveryCount: b.DeliveryCount,
				})
			}
			err := r.Broker.ShareState(r.Ctx, id, func(s *sharecoordinator.Shard) (coordinator.Outcome, error) { return s.Write(id, w) })
			out.Partitions = append(out.Partitions, kmsg.WriteShareGroupStateResponseTopicPartition{
				Partition: p.Partition, ErrorCode: broker.ErrorCode(err), ErrorMessage: errorMessage(err),
			})
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}
