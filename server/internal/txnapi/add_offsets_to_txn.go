package txnapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// AddOffsetsToTxn serves AddOffsetsToTxn (25), versions 0-4. It adds the partition of
// __consumer_offsets that holds a group to a transaction, which can then commit the group's
// offsets. The group need not exist. v2 adds the error PRODUCER_FENCED.
func AddOffsetsToTxn(r *broker.Request, q *kmsg.AddOffsetsToTxnRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AddOffsetsToTxnResponse)
	err := addPartitions(r.Ctx, r.Broker, transactions.AddRequest{
		ID: q.TransactionalID, ProducerID: q.ProducerID, Epoch: q.ProducerEpoch,
		Partitions: []transactions.Partition{{Topic: broker.ConsumerOffsets, Partition: r.Broker.GroupPartition(q.Group)}},
	})
	resp.ErrorCode = producerCode(err, q.Version, 2)
	return resp, broker.Ended(r.Ctx)
}
