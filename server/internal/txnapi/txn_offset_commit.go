package txnapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groupapi"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// addsItself is the first version of TxnOffsetCommit that adds its partition to the transaction,
// even where verification is turned off.
const addsItself = 5

// TxnOffsetCommit serves TxnOffsetCommit (28), versions 0-6. It commits offsets that take effect
// when a transaction commits.
//
// The coordinator of the transaction must have added the partition of __consumer_offsets that holds
// the group; from v5 on this broker asks it to (KIP-890). v3 names the member of the group, and v6
// topics by their ids.
func TxnOffsetCommit(r *broker.Request, q *kmsg.TxnOffsetCommitRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.TxnOffsetCommitResponse)
	code := func(err error) int16 { return txnCommitCode(err, q.Version) }
	committed := groupapi.CommitExisting(r.Broker.Image(), plainCommit(q), code, func(plain *kmsg.OffsetCommitRequest) (*kmsg.OffsetCommitResponse, error) {
		return commitInTransaction(r, q, plain)
	})
	for _, t := range committed.Topics {
		topic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp, broker.Ended(r.Ctx)
}

// plainCommit returns an OffsetCommit request for the same offsets.
func plainCommit(q *kmsg.TxnOffsetCommitRequest) *kmsg.OffsetCommitRequest {
	c := kmsg.NewPtrOffsetCommitRequest()
	c.Version = groupapi.CommitsByID - 1
	if q.Version >= 6 {
		c.Version = groupapi.CommitsByID
	}
	c.Group, c.Generation, c.MemberID, c.InstanceID = q.Group, q.Generation, q.MemberID, q.InstanceID
	if q.Version < 3 {
		c.Generation = -1
	}
	for _, t := range q.Topics {
		topic := kmsg.OffsetCommitRequestTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			part := kmsg.NewOffsetCommitRequestTopicPartition()
			part.Partition, part.Offset, part.LeaderEpoch, part.Metadata = p.Partition, p.Offset, p.LeaderEpoch, p.Metadata
			topic.Partitions = append(topic.Partitions, part)
		}
		c.Topics = append(c.Topics, topic)
	}
	return c
}

// commitInTransaction is GroupCoordinatorService.commitTransactionalOffsets.
func commitInTransaction(r *broker.Request, q *kmsg.TxnOffsetCommitRequest, plain *kmsg.OffsetCommitRequest) (*kmsg.OffsetCommitResponse, error) {
	if q.Group == "" {
		return nil, kerr.InvalidGroupID
	}
	b := r.Broker
	n := b.GroupPartition(q.Group)
	_, replica, err := b.Partition(b.Image(), broker.ConsumerOffsets, n)
	if err != nil {
		return nil, kerr.NotCoordinator
	}
	batch := log.ProducerBatch{ProducerID: q.ProducerID, ProducerEpoch: q.ProducerEpoch, Transactional: true}
	batch.MustVerify = q.Version >= addsItself || VerificationEnabled(b, b.Image())
	if batch.MustVerify {
		if batch.Verification, err = verifyOffsets(r, q, replica, n); err != nil {
			return nil, err
		}
	}
	var answer *kmsg.OffsetCommitResponse
	err = b.Groups.WriteOfProducer(r.Ctx, n, batch, func(s *groups.Shard) (o coordinator.Outcome, err error) {
		answer, o, err = s.CommitOffsetsOfTransaction(r.Client(), plain)
		return o, err
	})
	if err != nil {
		LogRefusal(r, replica, batch, err)
		return nil, err
	}
	return answer, nil
}

// verifyOffsets verifies the group's partition of __consumer_offsets, as Produce does other
// partitions. It returns nil if the transaction has records there already.
func verifyOffsets(r *broker.Request, q *kmsg.TxnOffsetCommitRequest, replica *replication.Replica, partition int32) (*log.Verification, error) {
	add := q.Version >= addsItself
	for retry := AddRetries(r.Ctx, r.Broker); ; {
		v, err := replica.Verify(log.Batch{ProducerID: q.ProducerID, ProducerEpoch: q.ProducerEpoch, BaseSequence: -1}, add)
		if err != nil {
			return nil, kerr.NotCoordinator
		}
		if v == nil {
			return nil, nil
		}
		err = Verify(r.Ctx, r.Broker, transactions.AddRequest{
			ID: q.TransactionalID, ProducerID: q.ProducerID, Epoch: q.ProducerEpoch,
			Partitions: []transactions.Partition{{Topic: broker.ConsumerOffsets, Partition: partition}},
		}, add)[0]
		if !add || !errors.Is(err, kerr.ConcurrentTransactions) || !retry() {
			return v, err
		}
	}
}

// txnCommitCode returns the code of an error for all partitions.
func txnCommitCode(err error, version int16) int16 {
	code := errorCode(err)
	switch {
	case code == kerr.CoordinatorLoadInProgress.Code && version < 2:
		return kerr.CoordinatorNotAvailable.Code
	case code == kerr.TransactionAbortable.Code && version < 4:
		return kerr.InvalidTxnState.Code
	case code == kerr.NetworkException.Code:
		return kerr.CoordinatorLoadInProgress.Code
	}
	return code
}
