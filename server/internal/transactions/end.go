package transactions

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// EndRequest is an EndTxn request.
type EndRequest struct {
	ID         string
	ProducerID int64
	Epoch      int16
	Commit     bool
	// Version is the client's transaction version: 2 for EndTxn v5 and up.
	Version int16
	// Fresh is an unused producer id, or -1.
	Fresh int64
}

// EndTransaction decides whether a transaction is committed or aborted
// (TransactionCoordinator.endTransaction). It returns the producer id and epoch that the
// producer continues with, valid once the outcome is committed. The markers are written
// afterwards.
func (s *Shard) EndTransaction(q EndRequest) (*Transaction, coordinator.Outcome, error) {
	t, err := s.find(q.caller())
	if err != nil {
		return nil, coordinator.Outcome{}, err
	}
	if q.Version >= bumping {
		return s.endBumping(t, q)
	}
	return s.endPlain(t, q)
}

func (q *EndRequest) caller() caller {
	request := "EndTxn (abort)"
	if q.Commit {
		request = "EndTxn (commit)"
	}
	return caller{request, q.ID, q.ProducerID, q.Epoch}
}

func (q *EndRequest) outcome() State {
	if q.Commit {
		return PrepareCommit
	}
	return PrepareAbort
}

// endPlain ends a transaction whose producer keeps its epoch (endTransactionWithTV1).
func (s *Shard) endPlain(t *Transaction, q EndRequest) (*Transaction, coordinator.Outcome, error) {
	var none coordinator.Outcome
	t = s.visible(t) // A step that may still fail fences nobody.
	if err := s.checkProducer(q.caller(), t); err != nil {
		return nil, none, err
	}
	switch {
	case !s.settled(t):
		return nil, none, kerr.ConcurrentTransactions
	case t.State == Ongoing:
		n := t.ended(q.outcome(), q.Version, noProducerID, s.nowMs())
		return n, s.step(t, n), nil
	case q.Commit && t.State == CompleteCommit, !q.Commit && t.State == CompleteAbort:
		return t, none, nil // a retry
	}
	return nil, none, s.refuseEnd(t, q)
}

// refuseEnd refuses an outcome that does not fit the state.
func (s *Shard) refuseEnd(t *Transaction, q EndRequest) error {
	return s.refuse(q.caller(), t, kerr.InvalidTxnState, whyNotEnded(t.State, t.Epoch == q.Epoch))
}

// endBumping ends a transaction and gives its producer the next epoch (KIP-890). A retry
// of the request has the epoch before.
func (s *Shard) endBumping(t *Transaction, q EndRequest) (*Transaction, coordinator.Outcome, error) {
	var none coordinator.Outcome
	if !s.settled(t) {
		return nil, none, kerr.ConcurrentTransactions
	}
	retry := t.State != Ongoing && t.State != Empty && q.retries(t)
	if !retry {
		if err := s.checkProducer(q.caller(), t); err != nil {
			return nil, none, err
		}
	}
	switch {
	case retry && q.Commit == (t.State == CompleteCommit):
		return t, none, nil
	case retry, t.State != Ongoing && q.Commit:
		return nil, none, s.refuseEnd(t, q)
	}
	// An abort without a transaction only bumps the epoch.
	next := noProducerID
	if exhausted(t.Epoch) {
		if next = q.Fresh; next == noProducerID {
			return nil, none, ErrNeedsProducerID
		}
	}
	n := t.ended(q.outcome(), q.Version, next, s.nowMs())
	answer := *n
	if next != noProducerID {
		answer.ProducerID, answer.Epoch = next, 0
	}
	return &answer, s.step(t, n), nil
}

// retries reports whether the request has already led to the state: it has the previous
// epoch, or the previous producer id at its last epoch.
func (q *EndRequest) retries(t *Transaction) bool {
	if q.ProducerID == t.ProducerID {
		return int32(q.Epoch)+1 == int32(t.Epoch)
	}
	return q.ProducerID == t.PreviousID && exhausted(q.Epoch) && t.Epoch == 0
}
