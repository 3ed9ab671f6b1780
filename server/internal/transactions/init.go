package transactions

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// ErrNeedsProducerID is returned by operations that have to be called again with a fresh
// producer id.
var ErrNeedsProducerID = errors.New("transactions: a fresh producer id is needed")

// InitRequest is an InitProducerId request with a transactional id.
type InitRequest struct {
	ID        string
	TimeoutMs int32
	// ProducerID and Epoch are the producer's current ones, or -1 (KIP-360).
	ProducerID int64
	Epoch      int16
	// Fresh is an unused producer id, or -1.
	Fresh int64
}

func (q *InitRequest) caller() caller { return caller{"InitProducerId", q.ID, q.ProducerID, q.Epoch} }

// expects reports whether the producer has named its producer id.
func (q *InitRequest) expects() bool { return q.ProducerID != noProducerID }

// Validate makes the checks that do not need the coordinator. maxTimeoutMs is
// transaction.max.timeout.ms.
func (q *InitRequest) Validate(maxTimeoutMs int32) error {
	switch {
	case q.ID == "":
		return kerr.InvalidRequest
	case q.TimeoutMs <= 0 || q.TimeoutMs > maxTimeoutMs:
		return kerr.InvalidTransactionTimeout
	}
	return nil
}

// InitProducerID fences the other producers of a transactional id
// (TransactionCoordinator.handleInitProducerId). It returns the new state, valid once the
// outcome is committed. The state is nil if an open transaction has to be aborted first:
// the producer tries again (CONCURRENT_TRANSACTIONS).
func (s *Shard) InitProducerID(q InitRequest) (*Transaction, coordinator.Outcome, error) {
	var none coordinator.Outcome
	t, known := s.ids.Get(q.ID)
	if !known {
		if q.Fresh == noProducerID {
			return nil, none, ErrNeedsProducerID
		}
		t = created(q.ID, q.Fresh)
	}
	switch {
	case s.waiting(q.ID):
		return nil, none, kerr.ConcurrentTransactions
	case !q.mayInit(t):
		return nil, none, s.refuse(q.caller(), t, kerr.ProducerFenced, otherProducerID)
	case t.State.decided():
		return nil, none, kerr.ConcurrentTransactions
	case t.State == Ongoing:
		return nil, s.step(t, t.fenced(s.version(), s.nowMs())), nil
	}
	n, err := s.bumped(t, q)
	if err != nil {
		return nil, none, err
	}
	return n, s.step(t, n), nil
}

// mayInit reports whether the producer may still use the transactional id
// (isValidProducerId).
func (q *InitRequest) mayInit(t *Transaction) bool {
	return !q.expects() || t.Epoch == noEpoch || q.ProducerID == t.ProducerID ||
		q.ProducerID == t.PreviousID && exhausted(q.Epoch)
}

// bumped returns the state with the next epoch, or with another producer id if the epochs
// are exhausted.
func (s *Shard) bumped(t *Transaction, q InitRequest) (*Transaction, error) {
	if exhausted(t.Epoch) && (!q.expects() || q.Epoch == t.Epoch) {
		if q.Fresh == noProducerID {
			return nil, ErrNeedsProducerID
		}
		last := noEpoch
		if q.expects() {
			last = t.Epoch
		}
		return t.initialized(q.Fresh, 0, last, q.TimeoutMs, s.nowMs()), nil
	}
	epoch, last := t.Epoch+1, noEpoch
	switch {
	case !q.expects():
	case t.Epoch == noEpoch, q.Epoch == t.Epoch:
		last = t.Epoch
	case q.Epoch == t.LastEpoch: // a retry
		epoch, last = t.Epoch, t.LastEpoch
	default:
		return nil, s.refuse(q.caller(), t, kerr.ProducerFenced, otherEpoch)
	}
	return t.initialized(t.ProducerID, epoch, last, q.TimeoutMs, s.nowMs()), nil
}
