package recordapi

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/broker"
)

// DeleteRecords serves DeleteRecords (21), versions 0-2. The answer waits until the log start
// offsets of all live replicas have moved, or for the timeout; the leader's moves at once.
func DeleteRecords(r *broker.Request, q *kmsg.DeleteRecordsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DeleteRecordsResponse)
	ctx, cancel := context.WithTimeout(r.Ctx, durations.Millis(max(q.TimeoutMillis, 0)))
	defer cancel()
	m := r.Broker.Image()
	type answer = kmsg.DeleteRecordsResponseTopicPartition
	resp.Topics = lists.Parallel(q.Topics, func(t kmsg.DeleteRecordsRequestTopic) kmsg.DeleteRecordsResponseTopic {
		answers := lists.Parallel(t.Partitions, func(p kmsg.DeleteRecordsRequestTopicPartition) answer {
			low, err := deleteRecords(ctx, r.Broker, m, t.Topic, p)
			return answer{Partition: p.Partition, LowWatermark: low, ErrorCode: broker.ErrorCode(err)}
		})
		return kmsg.DeleteRecordsResponseTopic{Topic: t.Topic, Partitions: answers}
	})
	return resp, nil
}

// deleteRecords returns the low watermark (Partition.deleteRecordsOnLeader).
func deleteRecords(
	ctx context.Context, b *broker.Broker, m *election.Image, topic string, p kmsg.DeleteRecordsRequestTopicPartition,
) (int64, error) {
	t, r, err := b.Partition(m, topic, p.Partition)
	switch {
	case t == nil:
		return -1, err
	case broker.InternalTopic(topic):
		return -1, kerr.InvalidTopicException
	case err != nil:
		return -1, err
	}
	if err := r.CheckAppend(1); err != nil {
		return -1, err
	}
	settings := b.TopicSettings(m, t)
	if settings.Rules.Compacted && !settings.Deletes {
		return -1, kerr.PolicyViolation
	}
	return r.DeleteRecords(ctx, p.Offset)
}
