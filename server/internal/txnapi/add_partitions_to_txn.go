package txnapi

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// AddPartitionsToTxn serves AddPartitionsToTxn (24), versions 0-5. It adds partitions to
// transactions. If one of them does not exist, none is added.
//
// Up to v3 producers send it, for one transaction. From v4 on brokers send it, for several
// transactions, also to verify that partitions have been added (KIP-890). v2 adds the error
// PRODUCER_FENCED, and v5 TRANSACTION_ABORTABLE.
func AddPartitionsToTxn(r *broker.Request, q *kmsg.AddPartitionsToTxnRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
	if q.Version < 4 {
		add := transactions.AddRequest{ID: q.TransactionalID, ProducerID: q.ProducerID, Epoch: q.ProducerEpoch}
		for _, t := range q.Topics {
			add.Partitions = appendPartitions(add.Partitions, t.Topic, t.Partitions)
		}
		errs := addOrVerify(r.Ctx, r.Broker, add, false)
		for _, t := range q.Topics {
			out := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{
					Partition: p, ErrorCode: producerCode(errs[0], q.Version, 2),
				})
				errs = errs[1:]
			}
			resp.Topics = append(resp.Topics, out)
		}
		return resp, broker.Ended(r.Ctx)
	}
	for _, q := range q.Transactions {
		add := transactions.AddRequest{ID: q.TransactionalID, ProducerID: q.ProducerID, Epoch: q.ProducerEpoch, Version: 2}
		for _, t := range q.Topics {
			add.Partitions = appendPartitions(add.Partitions, t.Topic, t.Partitions)
		}
		errs := addOrVerify(r.Ctx, r.Broker, add, q.VerifyOnly)
		a := kmsg.AddPartitionsToTxnResponseTransaction{TransactionalID: q.TransactionalID}
		for _, t := range q.Topics {
			out := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{
					Partition: p, ErrorCode: errorCode(errs[0]),
				})
				errs = errs[1:]
			}
			a.Topics = append(a.Topics, out)
		}
		resp.Transactions = append(resp.Transactions, a)
	}
	return resp, broker.Ended(r.Ctx)
}

func appendPartitions(list []transactions.Partition, topic string, partitions []int32) []transactions.Partition {
	for _, p := range partitions {
		list = append(list, transactions.Partition{Topic: topic, Partition: p})
	}
	return list
}

// addOrVerify adds partitions to a transaction that this broker coordinates, or verifies that
// they have been added. It returns the error of each partition.
func addOrVerify(ctx context.Context, b *broker.Broker, q transactions.AddRequest, verify bool) []error {
	errs := make([]error, len(q.Partitions))
	m := b.Image()
	missing := false
	for i, p := range q.Partitions {
		errs[i] = kerr.OperationNotAttempted
		if broker.FindPartition(m, p.Topic, p.Partition) == nil {
			errs[i], missing = kerr.UnknownTopicOrPartition, true
		}
	}
	if missing {
		return errs
	}
	if !verify {
		return slices.Repeat([]error{addPartitions(ctx, b, q)}, len(errs))
	}
	found, err := read(ctx, b, q.ID, func(s *transactions.Shard) ([]error, error) { return s.Verify(q) })
	if err != nil {
		return slices.Repeat([]error{err}, len(errs))
	}
	return found
}

func addPartitions(ctx context.Context, b *broker.Broker, q transactions.AddRequest) error {
	if q.ID == "" {
		return kerr.InvalidRequest
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return b.Transactions.Write(ctx, b.TransactionPartition(q.ID), func(s *transactions.Shard) (coordinator.Outcome, error) {
		return s.AddPartitions(q)
	})
}
