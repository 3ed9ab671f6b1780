package transactions

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/server/coordinator"
)

// AddRequest is an AddPartitionsToTxn request for one transactional id.
type AddRequest struct {
	ID         string
	ProducerID int64
	Epoch      int16
	// Version is the client's transaction version.
	Version    int16
	Partitions []Partition
}

// AddPartitions adds partitions to the producer's transaction, or begins one with them
// (TransactionCoordinator.handleAddPartitionsToTransaction).
func (s *Shard) AddPartitions(q AddRequest) (coordinator.Outcome, error) {
	var none coordinator.Outcome
	t, err := s.find(q.ID)
	switch {
	case err != nil:
		return none, err
	case !s.settled(t):
		return none, kerr.ConcurrentTransactions
	case t.ProducerID != q.ProducerID:
		return none, kerr.InvalidProducerIDMapping
	case t.Epoch != q.Epoch:
		return none, kerr.ProducerFenced
	case t.State == Ongoing && t.has(q.Partitions):
		return none, nil
	}
	return s.step(t, t.added(q.Partitions, q.Version, s.nowMs())), nil
}

// Verify returns an error for each partition that is not in the producer's transaction,
// TRANSACTION_ABORTABLE, or one error for all of them
// (TransactionCoordinator.handleVerifyPartitionsInTransaction). It changes nothing.
func (s *Shard) Verify(q AddRequest) (errs []error, err error) {
	t, err := s.find(q.ID)
	if err != nil {
		return nil, err
	}
	t = s.visible(t)
	switch {
	case t.ProducerID != q.ProducerID:
		return nil, kerr.InvalidProducerIDMapping
	case t.Epoch != q.Epoch:
		return nil, kerr.ProducerFenced
	case t.State.decided():
		return nil, kerr.ConcurrentTransactions
	}
	errs = make([]error, len(q.Partitions))
	for i, p := range q.Partitions {
		if _, in := t.Partitions[p]; !in {
			errs[i] = kerr.TransactionAbortable
		}
	}
	return errs, nil
}
