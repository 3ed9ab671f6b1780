package transactions

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/server/internal/coordinator"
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
	c := caller{"AddPartitionsToTxn", q.ID, q.ProducerID, q.Epoch}
	t, err := s.find(c)
	if err != nil {
		return none, err
	}
	if !s.settled(t) {
		return none, kerr.ConcurrentTransactions
	}
	if err := s.checkProducer(c, t); err != nil {
		return none, err
	}
	if t.State == Ongoing && t.has(q.Partitions) {
		return none, nil
	}
	return s.step(t, t.added(q.Partitions, q.Version, s.nowMs())), nil
}

// Verify returns an error for each partition that is not in the producer's transaction,
// TRANSACTION_ABORTABLE, or one error for all of them
// (TransactionCoordinator.handleVerifyPartitionsInTransaction). It changes nothing.
func (s *Shard) Verify(q AddRequest) (errs []error, err error) {
	c := caller{"AddPartitionsToTxn (verify only)", q.ID, q.ProducerID, q.Epoch}
	t, err := s.find(c)
	if err != nil {
		return nil, err
	}
	t = s.visible(t)
	if err := s.checkProducer(c, t); err != nil {
		return nil, err
	}
	if t.State.decided() {
		return nil, kerr.ConcurrentTransactions
	}
	errs = make([]error, len(q.Partitions))
	for i, p := range q.Partitions {
		if _, in := t.Partitions[p]; !in {
			reason := fmt.Sprintf("%s/%d was not added to the transaction; older clients get INVALID_TXN_STATE", p.Topic, p.Partition)
			errs[i] = s.refuse(c, t, kerr.TransactionAbortable, reason)
		}
	}
	return errs, nil
}
