package cluster

import (
	"cmp"
	"fmt"
	"time"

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
