package adminapi

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
)

// DescribeTopicPartitions serves DescribeTopicPartitions (75), version 0. It returns topics
// sorted by name, as many partitions as the request and max.request.partition.size.limit allow,
// and a cursor to the rest. Unlike Metadata it has the eligible leader replicas
// (DescribeTopicPartitionsRequestHandler).
func DescribeTopicPartitions(r *broker.Request, q *kmsg.DescribeTopicPartitionsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeTopicPartitionsResponse)
	image := r.Broker.Image()
	names, ok := describedTopics(image, q)
	if !ok {
		for _, t := range q.Topics {
			answer := kmsg.NewDescribeTopicPartitionsResponseTopic()
			answer.Topic, answer.ErrorCode = &t.Topic, kerr.InvalidRequest.Code
			resp.Topics = append(resp.Topics, answer)
		}
		return resp, nil
	}
	names, closed := describable(r, names)
	limit := int32(r.Broker.Values(image).Int("max.request.partition.size.limit"))
	left := max(min(q.ResponsePartitionLimit, limit), 1)
	for _, name := range names {
		if left == 0 {
			resp.NextCursor = &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: name}
			break
		}
		from := int32(0)
		if q.Cursor != nil && q.Cursor.Topic == name {
			from = q.Cursor.Partition
		}
		answer, next := describeTopic(image, name, from, left)
		resp.Topics = append(resp.Topics, answer)
		if next >= 0 {
			resp.NextCursor = &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: name, Partition: next}
			break
		}
		left -= int32(len(answer.Partitions))
	}
	if len(q.Topics) > 0 {
		resp.Topics = append(resp.Topics, closed...)
		for i := range closed {
			clientlog.WarnOfDenial(r, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, *closed[i].Topic)
		}
	}
	return resp, nil
}

// describable returns the topics that the client may describe, and refusals for the others.
func describable(r *broker.Request, names []string) (open []string, closed []kmsg.DescribeTopicPartitionsResponseTopic) {
	for _, name := range names {
		if r.May(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, name) {
			open = append(open, name)
			continue
		}
		answer := kmsg.NewDescribeTopicPartitionsResponseTopic()
		answer.Topic, answer.ErrorCode = &name, kerr.TopicAuthorizationFailed.Code
		closed = append(closed, answer)
	}
	return open, closed
}

// describedTopics returns the names from the cursor on, or false if no answer can have had such
// a cursor.
func describedTopics(image *election.Image, q *kmsg.DescribeTopicPartitionsRequest) ([]string, bool) {
	var names []string
	if len(q.Topics) == 0 {
		names = image.Topics.Names()
	}
	for _, t := range q.Topics {
		names = append(names, t.Topic)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if q.Cursor == nil {
		return names, true
	}
	at, found := slices.BinarySearch(names, q.Cursor.Topic)
	if q.Cursor.Partition < 0 || (len(q.Topics) > 0 && !found) {
		return nil, false
	}
	return names[at:], true
}

// describeTopic describes up to limit partitions. next is the first one left out, or -1.
func describeTopic(
	image *election.Image, name string, from, limit int32,
) (answer kmsg.DescribeTopicPartitionsResponseTopic, next int32) {
	answer.Topic, answer.IsInternal, answer.AuthorizedOperations = &name, broker.InternalTopic(name), broker.TopicOperations
	t := image.Topics.Get(name)
	if t == nil {
		answer.ErrorCode = broker.ErrorCode(cmp.Or(election.ValidateTopicName(name), election.ErrUnknownTopicOrPartition))
		return answer, -1
	}
	answer.TopicID = t.ID
	from = min(from, int32(len(t.Partitions)))
	end := min(int32(len(t.Partitions))-from, limit) + from
	for i := from; i < end; i++ {
		answer.Partitions = append(answer.Partitions, describePartition(image, t.Partitions[i], i))
	}
	if end < int32(len(t.Partitions)) {
		return answer, end
	}
	return answer, -1
}

func describePartition(
	image *election.Image, p *election.Partition, index int32,
) kmsg.DescribeTopicPartitionsResponseTopicPartition {
	answer := kmsg.DescribeTopicPartitionsResponseTopicPartition{
		Partition: index, LeaderID: p.Leader, LeaderEpoch: p.LeaderEpoch,
		Replicas: p.Replicas, ISR: p.ISR, OfflineReplicas: replicasBy(image, p.Replicas, false),
		EligibleLeaderReplicas: notNil(p.ELR), LastKnownELR: notNil(p.LastKnownELR),
	}
	if image.Brokers[p.Leader] == nil {
		answer.LeaderID = -1
	}
	return answer
}
