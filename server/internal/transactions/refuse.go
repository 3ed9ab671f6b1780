package transactions

import "github.com/twmb/franz-go/pkg/kerr"

// caller is the producer that sent a request, as the request names it.
type caller struct {
	request    string
	id         string
	producerID int64
	epoch      int16
}

// refuse logs why a request gets an error that ends its transaction or its producer, and returns
// that error. The response only has the code, which says too little to find the cause. t is the
// state that the request was checked against, or nil for an unknown transactional id.
func (s *Shard) refuse(c caller, t *Transaction, err *kerr.Error, reason string) error {
	args := []any{
		"error", err.Message, "reason", reason, "request", c.request, "transactionalID", c.id,
		"requestProducerID", c.producerID, "requestEpoch", c.epoch, "coordinatorEpoch", s.config.CoordinatorEpoch,
	}
	if t != nil {
		args = append(args, "state", t.State.String(), "producerID", t.ProducerID, "epoch", t.Epoch,
			"lastEpoch", t.LastEpoch, "timeoutMs", t.TimeoutMs, "stateAgeMs", s.nowMs()-t.Updated)
	}
	s.ctx.Logger().Warn("the transaction coordinator refuses a request", args...)
	return err
}

// find returns the state of the caller's transactional id, or INVALID_PRODUCER_ID_MAPPING
// (TransactionStateManager.getTransactionState).
func (s *Shard) find(c caller) (*Transaction, error) {
	t, ok := s.ids.Get(c.id)
	if !ok {
		return nil, s.refuse(c, nil, kerr.InvalidProducerIDMapping, "the transactional id was never initialized, or has expired")
	}
	return t, nil
}

// checkProducer refuses a caller that is not the current producer of the transactional id.
func (s *Shard) checkProducer(c caller, t *Transaction) error {
	switch {
	case c.producerID != t.ProducerID:
		return s.refuse(c, t, kerr.InvalidProducerIDMapping, otherProducerID)
	case c.epoch != t.Epoch:
		return s.refuse(c, t, kerr.ProducerFenced, otherEpoch)
	}
	return nil
}

// The reasons why a caller is not the current producer.
const (
	otherProducerID = "the transactional id has another producer id"
	otherEpoch      = "the transactional id has another epoch: usually another producer has taken it over, or its transaction has timed out"
)

// whyNotEnded explains why EndTxn cannot commit or abort in a state without a transaction.
func whyNotEnded(state State, sameEpoch bool) string {
	switch {
	case state == Empty:
		return "no transaction has begun: no partition was added since the producer was initialized"
	case state == CompleteAbort && !sameEpoch:
		return "the transaction was aborted: by its producer, by its timeout, or by another producer with the same transactional id"
	case state == CompleteAbort:
		return "the last transaction was aborted, and no partition was added since"
	case !sameEpoch:
		return "the transaction was committed"
	}
	return "the last transaction was committed, and no partition was added since"
}
