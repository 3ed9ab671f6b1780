package accident

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/faults"
)

// The requests that go to the coordinator of a group, and of a transactional id.
var (
	groupRequests = []string{
		"OffsetCommit", "OffsetFetch", "TxnOffsetCommit", "JoinGroup", "SyncGroup", "Heartbeat", "LeaveGroup",
		"ConsumerGroupHeartbeat", "ShareGroupHeartbeat", "StreamsGroupHeartbeat",
	}
	transactionRequests = []string{"EndTxn", "InitProducerID", "AddPartitionsToTxn", "AddOffsetsToTxn"}
)

// requests are the values that the target's Request may have.
func (t Target) requests() []string {
	switch {
	case t.Topic != "":
		return []string{kmsg.Produce.Name()}
	case t.Group != "":
		return groupRequests
	case t.TransactionalID != "":
		return transactionRequests
	}
	return slices.Concat(groupRequests, transactionRequests)
}

// Point is a part of a request at which an accident can happen.
type Point struct {
	Target
	// Count is the number of records; for a request to a coordinator it is 1.
	Count int
	// lacksIdempotence is set for records without a producer id.
	lacksIdempotence bool
}

// Points returns a point for each partition of a Produce request, and one for a request to a
// coordinator.
func Points(q *faults.Request) (points []Point) {
	if produce, is := q.Body.(*kmsg.ProduceRequest); is {
		for _, t := range produce.Topics {
			for _, p := range t.Partitions {
				if batch, err := log.SplitProduced(p.Records); err == nil {
					target := Target{Topic: q.TopicName(t.Topic, t.TopicID), Partition: p.Partition}
					points = append(points, Point{Target: target, Count: int(batch.NumRecords), lacksIdempotence: batch.ProducerID < 0})
				}
			}
		}
		return points
	}
	name := kmsg.NameForKey(q.Body.Key())
	switch group, id := q.Coordinated(); {
	case group != "" && slices.Contains(groupRequests, name):
		return []Point{{Target: Target{Group: group, Request: name}, Count: 1}}
	case id != "" && slices.Contains(transactionRequests, name):
		return []Point{{Target: Target{TransactionalID: id, Request: name}, Count: 1}}
	}
	return nil
}

// covers reports whether a point belongs to the target, whatever its request.
func (t Target) covers(p Point) bool {
	if t.Topic != "" {
		return t.Topic == p.Topic && (t.Partition == AnyPartition || t.Partition == p.Partition)
	}
	return cmp.Or(t.Group, p.Group) == p.Group && cmp.Or(t.TransactionalID, p.TransactionalID) == p.TransactionalID
}
