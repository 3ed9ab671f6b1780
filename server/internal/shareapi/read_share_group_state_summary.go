package shareapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// ReadShareGroupStateSummary serves ReadShareGroupStateSummary (87), versions 0-1. It returns the
// start offsets of share-partitions. v1 adds the delivery complete count.
func ReadShareGroupStateSummary(r *broker.Request, q *kmsg.ReadShareGroupStateSummaryRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ReadShareGroupStateSummaryResponse)
	if q.GroupID == "" {
		return resp, nil // as Kafka
	}
	for _, t := range q.Topics {
		out := kmsg.ReadShareGroupStateSummaryResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			id := sharecoordinator.Partition{Group: q.GroupID, Topic: t.TopicID, Partition: p.Partition}
			var found sharecoordinator.State
			err := r.Broker.ShareState(r.Ctx, id, func(s *sharecoordinator.Shard) (o coordinator.Outcome, err error) {
				found, err = s.Summary(id)
				return o, err
			})
			a := kmsg.NewReadShareGroupStateSummaryResponseTopicPartition()
			a.Partition, a.ErrorCode, a.ErrorMessage = p.Partition, broker.ErrorCode(err), errorMessage(err)
			if err == nil {
				a.StateEpoch, a.LeaderEpoch = found.StateEpoch, found.LeaderEpoch
				a.StartOffset, a.DeliveryCompleteCount = found.Start, found.DeliveryComplete
			}
			out.Partitions = append(out.Partitions, a)
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}
