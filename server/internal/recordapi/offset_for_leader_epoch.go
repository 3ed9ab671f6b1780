package recordapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
)

// OffsetForLeaderEpoch serves OffsetForLeaderEpoch (23), versions 2-4. Only the leader
// answers, even to a debugging client.
func OffsetForLeaderEpoch(r *broker.Request, q *kmsg.OffsetForLeaderEpochRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
	m := r.Broker.Image()
	for _, t := range q.Topics {
		out := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			a := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			a.Partition = p.Partition
			end := log.EpochStart{Epoch: -1, Offset: -1}
			_, replica, err := r.Broker.Partition(m, t.Topic, p.Partition)
			if err == nil {
				end, err = replica.EpochEnd(p.CurrentLeaderEpoch, p.LeaderEpoch)
			}
			a.ErrorCode, a.LeaderEpoch, a.EndOffset = broker.ErrorCode(err), end.Epoch, end.Offset
			out.Partitions = append(out.Partitions, a)
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, nil
}
