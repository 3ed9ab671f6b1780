package transactions

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// Partition is a partition of a transaction.
type Partition struct {
	Topic     string
	Partition int32
}

// Transaction is the state of one transactional id (TransactionMetadata). It is
// immutable: each step makes another.
type Transaction struct {
	ID         string
	ProducerID int64
	// PreviousID is the producer id before this one, and NextID the one after the
	// transaction is complete; -1 means none.
	PreviousID, NextID int64
	Epoch              int16
	// LastEpoch is the epoch before the last bump, which retried requests have; -1
	// means none. It is not stored.
	LastEpoch  int16
	TimeoutMs  int32
	State      State
	Partitions map[Partition]struct{}
	// Started and Updated are in ms since 1970. Started is -1 without a transaction.
	Started, Updated int64
	// Version is the client's transaction version (KIP-890).
	Version int16
}

// bumping is the first transaction version that bumps the epoch with each transaction
// (TransactionVersion.supportsEpochBump).
const bumping = 2

const (
	noProducerID = int64(-1)
	noEpoch      = int16(-1)
)

// exhausted reports whether an epoch is the last that a client may have: one more is
// reserved for fencing it (TransactionMetadata.isEpochExhausted).
func exhausted(epoch int16) bool { return epoch >= fencingEpoch-1 }

// fencingEpoch is the epoch that no client is given. Its markers fence the last one.
const fencingEpoch = math.MaxInt16

// nextEpoch is the epoch of a transaction's markers. It never overflows, even if a client has
// used the fencing epoch.
func (t *Transaction) nextEpoch() int16 { return min(t.Epoch, fencingEpoch-1) + 1 }

// created returns the state of a new transactional id.
func created(id string, producerID int64) *Transaction {
	return &Transaction{
		ID: id, ProducerID: producerID, PreviousID: noProducerID, NextID: noProducerID,
		Epoch: noEpoch, LastEpoch: noEpoch, State: Empty, Started: -1,
	}
}

// to returns a copy in another state. As in Kafka, the transaction version is only kept
// from the end of a transaction on.
func (t *Transaction) to(s State, nowMs int64) *Transaction {
	n := *t
	n.State, n.Updated, n.Version, n.NextID = s, nowMs, 0, noProducerID
	return &n
}

// initialized returns the state after InitProducerId (prepareIncrementProducerEpoch,
// prepareProducerIdRotation).
func (t *Transaction) initialized(producerID int64, epoch, lastEpoch int16, timeoutMs int32, nowMs int64) *Transaction {
	n := t.to(Empty, nowMs)
	n.PreviousID = t.ProducerID
	n.ProducerID, n.Epoch, n.LastEpoch, n.TimeoutMs = producerID, epoch, lastEpoch, timeoutMs
	n.Partitions, n.Started = nil, -1
	return n
}

// has reports whether all of the partitions are in the transaction.
func (t *Transaction) has(partitions []Partition) bool {
	for _, p := range partitions {
		if _, in := t.Partitions[p]; !in {
			return false
		}
	}
	return true
}

// added returns the ongoing transaction with more partitions (prepareAddPartitions).
func (t *Transaction) added(partitions []Partition, version int16, nowMs int64) *Transaction {
	n := t.to(Ongoing, nowMs)
	n.Version = version
	n.Partitions = maps.Clone(t.Partitions)
	if n.Partitions == nil {
		n.Partitions = make(map[Partition]struct{}, len(partitions))
	}
	for _, p := range partitions {
		n.Partitions[p] = struct{}{}
	}
	if t.State != Ongoing {
		n.Started = nowMs
	}
	return n
}

// ended returns the transaction with its outcome (prepareAbortOrCommit). nextID is the
// next producer id if the epochs are exhausted, else -1.
func (t *Transaction) ended(s State, version int16, nextID, nowMs int64) *Transaction {
	n := t.to(s, nowMs)
	n.Version, n.NextID = version, nextID
	if version >= bumping {
		n.Epoch, n.LastEpoch = t.nextEpoch(), t.Epoch
	}
	if t.State != Ongoing { // an abort of nothing
		n.Partitions, n.Started = nil, nowMs
	}
	return n
}

// fenced returns the aborted transaction of a producer that is replaced by another one or
// has timed out (prepareFenceProducerEpoch). The epoch is bumped with any version.
func (t *Transaction) fenced(version int16, nowMs int64) *Transaction {
	n := t.to(PrepareAbort, nowMs)
	n.Version, n.Epoch, n.LastEpoch = version, t.nextEpoch(), noEpoch
	if version >= bumping {
		n.LastEpoch = t.Epoch
	}
	return n
}

// completed returns the state after all markers are written (prepareComplete).
func (t *Transaction) completed(nowMs int64) *Transaction {
	s := CompleteAbort
	if t.State == PrepareCommit {
		s = CompleteCommit
	}
	n := t.to(s, nowMs)
	n.Version, n.Partitions = t.Version, nil
	if t.Version < bumping {
		return n
	}
	n.PreviousID = t.ProducerID
	if t.NextID != noProducerID {
		n.ProducerID, n.Epoch = t.NextID, 0
	}
	return n
}

// sorted returns the partitions by topic and number.
func (t *Transaction) sorted() []Partition {
	return slices.SortedFunc(maps.Keys(t.Partitions), func(a, b Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
}

func (t *Transaction) record(flexible bool) coordinator.Record {
	return coordinator.Record{Key: encodeKey(t.ID), Value: t.encode(flexible)}
}
