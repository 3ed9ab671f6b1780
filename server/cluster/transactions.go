package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/base/escape"
)

// DeadTransaction is the state of an unknown or expired transactional id.
const DeadTransaction = "Dead"

// TransactionState is a transactional id as its coordinator describes it to clients.
type TransactionState struct {
	ID string `json:"id"`
	// State is Kafka's: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or
	// CompleteAbort. It is [DeadTransaction] for an unknown id, and "" while no
	// coordinator can be reached.
	State string `json:"state"`
	// Coordinator is the id of the coordinator; -1 if there is none.
	Coordinator int32 `json:"coordinator"`
	// ProducerID and ProducerEpoch are those of the newest producer; -1 for an unknown id.
	ProducerID    int64 `json:"producer_id"`
	ProducerEpoch int16 `json:"producer_epoch"`
	// Timeout is the producer's transaction.timeout.ms.
	Timeout time.Duration `json:"timeout_ns"`
	// Started is when the transaction began; zero if there is none.
	Started time.Time `json:"started,omitzero"`
	// Partitions are the partitions in the transaction, until all have their markers.
	Partitions []TransactionPartition `json:"partitions"`
}

// TransactionPartition is one partition in a [TransactionState].
type TransactionPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// FirstOffset is the offset of the transaction's first record: consumers with
	// read_committed cannot read past it. It is -1 without records, and after the marker.
	FirstOffset int64 `json:"first_offset"`
}

// Pending are the partitions that have records of the transaction and no marker yet.
func (s TransactionState) Pending() []TransactionPartition {
	var list []TransactionPartition
	for _, p := range s.Partitions {
		if p.FirstOffset >= 0 {
			list = append(list, p)
		}
	}
	return list
}

// Transactions are all transactional ids whose coordinators can be reached, sorted.
func (c *Cluster) Transactions() ([]TransactionState, error) {
	if c.isClosed() {
		return nil, ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	list := []TransactionState{}
	for _, id := range c.coordinators.transactionalIDs(ctx) {
		if s := c.coordinators.transaction(ctx, id); s.State != DeadTransaction {
			list = append(list, s)
		}
	}
	return list, nil
}

// Transaction describes a transactional id. If it was never used, its state is
// [DeadTransaction].
func (c *Cluster) Transaction(id string) (TransactionState, error) {
	if c.isClosed() {
		return TransactionState{}, ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	return c.coordinators.transaction(ctx, id), nil
}

// DescribeTransaction asks the coordinator of a transactional id for its state, and the leaders
// of its partitions for its first records. leader returns nil if there is none. Without a
// coordinator, the id was never used.
func DescribeTransaction(
	ctx context.Context, of Ask, coordinator int32, id string, leader func(topic string, partition int32) Ask,
) TransactionState {
	s := TransactionState{
		ID: id, State: DeadTransaction, Coordinator: coordinator, ProducerID: -1, ProducerEpoch: -1, Partitions: []TransactionPartition{},
	}
	if of == nil {
		return s
	}
	resp, ok := ask[*kmsg.DescribeTransactionsResponse](ctx, of, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
	switch {
	case ok && resp.TransactionStates[0].ErrorCode == kerr.TransactionalIDNotFound.Code:
		return s
	case !ok || resp.TransactionStates[0].ErrorCode != 0:
		s.State = ""
		return s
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
			s.Partitions = append(s.Partitions, TransactionPartition{t.Topic, p, openSince(ctx, leader(t.Topic, p), t.Topic, p, d.ProducerID)})
		}
	}
	slices.SortFunc(s.Partitions, func(a, b TransactionPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return s
}

// openSince is the first offset of a producer's open transaction in a partition; -1 if
// there is none.
func openSince(ctx context.Context, leader Ask, topic string, partition int32, producerID int64) int64 {
	if leader == nil {
		return -1
	}
	q := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: []int32{partition}}}}
	resp, ok := ask[*kmsg.DescribeProducersResponse](ctx, leader, q)
	if !ok {
		return -1
	}
	for _, p := range resp.Topics[0].Partitions[0].ActiveProducers {
		if p.ProducerID == producerID {
			return p.CurrentTxnStartOffset
		}
	}
	return -1
}

// String describes the transaction in a few lines.
func (s TransactionState) String() string {
	text := fmt.Sprintf("%s: %s", escape.Name(s.ID), cmp.Or(s.State, unknownState))
	if s.ProducerID >= 0 {
		text += fmt.Sprintf(", producer %d, epoch %d", s.ProducerID, s.ProducerEpoch)
	}
	if s.Coordinator >= 0 {
		text += fmt.Sprintf(", coordinated by broker %d", s.Coordinator)
	}
	for _, p := range s.Partitions {
		text += fmt.Sprintf("\n  %s/%d", p.Topic, p.Partition)
		if p.FirstOffset >= 0 {
			text += fmt.Sprintf(": open since offset %d", p.FirstOffset)
		}
	}
	return text
}
