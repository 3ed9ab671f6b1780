package coordinator

import (
	"errors"
	"fmt"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// Log is a partition's log on the broker that leads it.
type Log interface {
	// Bounds returns the log start offset and the log end offset.
	Bounds() (start, end int64)
	// Read returns whole batches from the one that holds offset up to limit, at least one
	// and otherwise at most maxBytes; see [log.Partition.Read].
	Read(offset, limit int64, maxBytes int) ([]byte, error)
	// HighWatermark returns the high watermark, and whether this replica leads.
	HighWatermark() (offset int64, leads bool)
	// Watch signals ch, without blocking, when the high watermark may have moved.
	Watch(ch chan<- struct{}) (stop func())
	// Append queues a batch to be appended with acks=1. Errors are replication's.
	Append(b log.Batch) (Appending, error)
	// MaxBatchBytes is max.message.bytes.
	MaxBatchBytes() int
	// CheckProducer is [replication.Replica.CheckProducer].
	CheckProducer(b log.ProducerBatch, earlier []log.ProducerBatch) error
}

// Appending is an append in progress.
type Appending interface {
	// Stored is closed when the batch has been written or has failed.
	Stored() <-chan struct{}
	// Last returns the offset of the last record, once Stored is closed. Errors are
	// replication's.
	Last() (int64, error)
}

// NewLog returns the [Log] of a replica. maxBytes returns max.message.bytes.
func NewLog(r *replication.Replica, maxBytes func() int) Log { return replicaLog{r, maxBytes} }

// NewReplicatedLog is [NewLog] for __transaction_state: like appends with acks=all, its
// appends fail with ErrNotEnoughReplicas while the ISR is below its minimum.
func NewReplicatedLog(r *replication.Replica, maxBytes func() int) Log {
	return replicatedLog{replicaLog{r, maxBytes}}
}

type replicatedLog struct{ replicaLog }

func (l replicatedLog) Append(b log.Batch) (Appending, error) {
	err := l.replica.CheckAppend(-1)
	if errors.Is(err, replication.ErrNotEnoughReplicas) {
		err = fmt.Errorf("%w: transactions wait until transaction.state.log.min.isr replicas are in sync; "+
			"to let a broker stop, set transaction.state.log.replication.factor to a higher number", err)
	}
	if err != nil {
		return nil, err
	}
	return l.replicaLog.Append(b)
}

type replicaLog struct {
	replica  *replication.Replica
	maxBytes func() int
}

func (l replicaLog) Bounds() (start, end int64) {
	p := l.replica.Log()
	return p.LogStartOffset(), p.LogEndOffset()
}

func (l replicaLog) Read(offset, limit int64, maxBytes int) ([]byte, error) {
	return l.replica.Log().Read(offset, limit, maxBytes, true)
}

func (l replicaLog) HighWatermark() (int64, bool)           { return l.replica.LeaderWatermark() }
func (l replicaLog) Watch(ch chan<- struct{}) (stop func()) { return l.replica.Watch(ch) }
func (l replicaLog) MaxBatchBytes() int                     { return l.maxBytes() }

func (l replicaLog) CheckProducer(b log.ProducerBatch, earlier []log.ProducerBatch) error {
	return l.replica.CheckProducer(b, earlier)
}

func (l replicaLog) Append(b log.Batch) (Appending, error) {
	p, err := l.replica.Append(b, 1)
	if err != nil {
		return nil, err
	}
	return appending{p}, nil
}

type appending struct{ *replication.Pending }

func (a appending) Last() (int64, error) {
	done, err := a.Result()
	return done.Last, err
}
