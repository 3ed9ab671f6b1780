package replication

import (
	"slices"

	"github.com/minikafka/minikafka/log"
)

// Verify prepares the verification of a transactional batch. Call it before asking the
// transaction's coordinator, and give the result to [Replica.AppendVerified] if the
// coordinator confirms the transaction. The result is nil if nothing needs to be asked,
// because the transaction already has records here. bumping is set for a producer with an
// epoch for each transaction (KIP-890). A marker that ends the transaction in between
// invalidates the verification, because a late batch would open a transaction that
// nobody ends. Errors are those of [Replica.CheckAppend]
// (UnifiedLog.maybeStartTransactionVerification).
func (r *Replica) Verify(b log.Batch, bumping bool) (*log.Verification, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.checkAppendLocked(1); err != nil {
		return nil, err
	}
	if r.inTransactionLocked(b.ProducerID, b.ProducerEpoch) {
		return nil, nil
	}
	v := r.verifications[b.ProducerID]
	switch {
	case v == nil || v.ProducerEpoch < b.ProducerEpoch:
		v = &log.Verification{ProducerEpoch: b.ProducerEpoch, LeaderEpoch: r.epoch, LowestSequence: b.BaseSequence, Bumping: bumping}
		r.verifications[b.ProducerID] = v
	case v.ProducerEpoch == b.ProducerEpoch:
		v.LowestSequence = min(v.LowestSequence, b.BaseSequence)
	}
	return v, nil
}

func (r *Replica) inTransactionLocked(producerID int64, epoch int16) bool {
	if q := r.producers[producerID]; q != nil {
		return q.state.InTransaction(producerID, epoch)
	}
	return r.log.InTransaction(producerID, epoch)
}

// AppendVerified is [Replica.Append] for a transactional batch that [Replica.Verify] has
// returned v for. The error is log.ErrInvalidTxnState if v is nil or no longer valid, and
// ErrNotLeader if v is of another leader epoch.
func (r *Replica) AppendVerified(b log.Batch, acks int16, v *log.Verification) (*Pending, error) {
	batch, err := producerBatch(b)
	if err != nil {
		return nil, err
	}
	batch.MustVerify, batch.Verification = true, v
	return r.append(b, newPending(acks, batch))
}

// AppendMarker is [Replica.Append] with acks -1 for the marker that ends a transaction. bumping
// is set if the marker gives its producer a new epoch (KIP-890). Then the error is
// log.ErrInvalidProducerEpoch if that epoch has records already. A marker that is repeated is
// stored again.
func (r *Replica) AppendMarker(b log.Batch, bumping bool) (*Pending, error) {
	batch, err := producerBatch(b)
	if err != nil {
		return nil, err
	}
	batch.Bumping = bumping
	return r.append(b, newPending(-1, batch))
}

// CheckProducer returns the error that a batch without sequence numbers would get if it were
// appended after the earlier batches of its producer. It is for a caller with a queue of its own,
// and changes nothing.
func (r *Replica) CheckProducer(b log.ProducerBatch, earlier []log.ProducerBatch) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.usableLocked(-1, true); err != nil {
		return err
	}
	state := r.log.CloneProducer(b.ProducerID)
	if q := r.producers[b.ProducerID]; q != nil {
		state = q.state.Clone()
	}
	for _, e := range earlier {
		state.Add(e)
	}
	mustVerify := b.MustVerify
	b.MustVerify = false // That check also compares sequence numbers.
	if _, err := state.Check(b); err != nil {
		return err
	}
	if !mustVerify || state.InTransaction(b.ProducerID, b.ProducerEpoch) {
		return nil
	}
	if err := r.checkVerificationLocked(&b); err != nil {
		return err
	}
	ends := func(e log.ProducerBatch) bool { return e.Control && invalidates(e.ProducerEpoch, b.Verification) }
	if b.Verification == nil || slices.ContainsFunc(earlier, ends) {
		return log.ErrInvalidTxnState
	}
	return nil
}

// checkVerificationLocked removes the verification of a batch if it is no longer valid.
func (r *Replica) checkVerificationLocked(b *log.ProducerBatch) error {
	v := b.Verification
	switch {
	case v == nil:
	case v.LeaderEpoch != r.epoch:
		return ErrNotLeader
	case r.verifications[b.ProducerID] != v:
		b.Verification = nil
	}
	return nil
}

func (r *Replica) unverifyLocked(producerID int64, markerEpoch int16) {
	if v := r.verifications[producerID]; v != nil && invalidates(markerEpoch, v) {
		delete(r.verifications, producerID)
	}
}

// invalidates reports whether a marker ends the transaction that v is for. A bumping producer
// uses the marker's epoch for its next transaction (UnifiedLog.updateProducers).
func invalidates(markerEpoch int16, v *log.Verification) bool {
	return !v.Bumping || v.ProducerEpoch != markerEpoch
}
