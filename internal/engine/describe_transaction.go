package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/cluster"
)

// DescribeTransaction asks the coordinator of a transactional id for its state, and the leaders
// of its partitions for its first records. leader returns nil if there is none. Without a
// coordinator, the id was never used. If the coordinator fails, the state is "".
func DescribeTransaction(
	ctx context.Context, of Asker, coordinator int32, id string, leader func(topic string, partition int32) Asker,
) (cluster.TransactionState, error) {
	s := cluster.TransactionState{
		ID: id, State: cluster.DeadTransaction, Coordinator: coordinator, ProducerID: -1, ProducerEpoch: -1, Partitions: []cluster.TransactionPartition{},
	}
	if of == nil {
		return s, nil
	}
	resp, err := AskOnce[*kmsg.DescribeTransactionsResponse](ctx, of, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
	if errors.Is(err, kerr.TransactionalIDNotFound) {
		return s, nil
	}
	if err != nil {
		s.State = ""
		return s, err
	}
	d := resp.TransactionStates[0]
	s.State = d.State
	s.ProducerID = d.ProducerID
	s.ProducerEpoch = d.ProducerEpoch
	s.Timeout = durations.Millis(d.TimeoutMillis)
	if d.StartTimestamp >= 0 {
		s.Started = time.UnixMilli(d.StartTimestamp)
	}
	for _, t := range d.Topics {
		for _, p := range t.Partitions {
			first, failed := openSince(ctx, leader(t.Topic, p), t.Topic, p, d.ProducerID)
			err = cmp.Or(err, failed)
			s.Partitions = append(s.Partitions, cluster.TransactionPartition{Topic: t.Topic, Partition: p, FirstOffset: first})
		}
	}
	slices.SortFunc(s.Partitions, func(a, b cluster.TransactionPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return s, err
}

// openSince is the first offset of a producer's open transaction in a partition; -1 if
// there is none.
func openSince(ctx context.Context, leader Asker, topic string, partition int32, producerID int64) (int64, error) {
	if leader == nil {
		return -1, nil
	}
	q := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: []int32{partition}}}}
	resp, err := AskOnce[*kmsg.DescribeProducersResponse](ctx, leader, q)
	if err != nil {
		return -1, err
	}
	for _, p := range resp.Topics[0].Partitions[0].ActiveProducers {
		if p.ProducerID == producerID {
			return p.CurrentTxnStartOffset, nil
		}
	}
	return -1, nil
}
