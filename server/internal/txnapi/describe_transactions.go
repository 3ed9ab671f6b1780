package txnapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// DescribeTransactions serves DescribeTransactions (65), version 0. It shows the state of
// transactional ids that this broker coordinates.
func DescribeTransactions(r *broker.Request, q *kmsg.DescribeTransactionsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeTransactionsResponse)
	for _, id := range q.TransactionalIDs {
		a, err := read(r.Ctx, r.Broker, id, func(s *transactions.Shard) (kmsg.DescribeTransactionsResponseTransactionState, error) {
			return describe(s, id)
		})
		a.TransactionalID, a.ErrorCode = id, errorCode(err)
		resp.TransactionStates = append(resp.TransactionStates, a)
	}
	return resp, broker.Ended(r.Ctx)
}

func describe(s *transactions.Shard, id string) (a kmsg.DescribeTransactionsResponseTransactionState, err error) {
	t, partitions, err := s.Describe(id)
	if err != nil {
		return a, err
	}
	a.State, a.TimeoutMillis, a.StartTimestamp = t.State.String(), t.TimeoutMs, t.Started
	a.ProducerID, a.ProducerEpoch = t.ProducerID, t.Epoch
	for _, p := range partitions {
		if n := len(a.Topics); n == 0 || a.Topics[n-1].Topic != p.Topic {
			a.Topics = append(a.Topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: p.Topic})
		}
		last := &a.Topics[len(a.Topics)-1]
		last.Partitions = append(last.Partitions, p.Partition)
	}
	return a, nil
}
