package coordinator

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// closeBatch queues the open batch, if any, for the log.
func (p *partition) closeBatch() {
	w := &p.writes
	if w.open == nil {
		return
	}
	w.queued = append(w.queued, w.open)
	w.open = nil
	p.timeline.Snapshot(w.next)
}

// appendNext starts to append the next batch, unless another append is in progress
// (CoordinatorContext.flushCurrentBatch). It is called between operations only: when the
// append fails, the state that an operation has read is reverted.
func (p *partition) appendNext() {
	w := &p.writes
	for w.appending == nil && len(w.queued) > 0 && !w.diverged {
		b := w.queued[0]
		w.queued[0] = nil
		w.queued = w.queued[1:]
		w.appending = b
		var err error
		if w.result, err = p.append(b); err != nil {
			p.appendFailed(err)
		}
	}
}

func (p *partition) append(b *batch) (Appending, error) {
	o := log.BatchOptions{Codec: p.rt.config.Codec, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1, LeaderEpoch: -1}
	if of := b.producer; of != nil {
		o.ProducerID, o.ProducerEpoch = of.ProducerID, of.ProducerEpoch
		o.Transactional, o.Control = true, of.Control
	}
	if o.Control {
		o.Codec = log.CodecNone // as Kafka's markers
	}
	raw, err := log.BuildBatch(b.records, o)
	if err != nil {
		return nil, err
	}
	parsed, _, err := log.ParseBatch(raw)
	if err != nil {
		return nil, err
	}
	return p.log.Append(parsed)
}

// finishAppend handles the result of the append in progress. It reports whether there was
// one.
func (p *partition) finishAppend() (finished bool) {
	w := &p.writes
	if w.result == nil {
		return false
	}
	select {
	case <-w.result.Stored():
	default:
		return false
	}
	last, err := w.result.Last()
	if err != nil {
		p.appendFailed(err)
		return true
	}
	b := w.appending
	end := b.base + int64(len(b.records))
	if last+1 != end {
		p.logger.Error("the log has records that this coordinator did not write: loading it again", "offset", last, "expected", end-1)
		w.diverged = true
		return true
	}
	w.appending, w.result, p.tooFewReplicas = nil, nil, false
	w.written = end
	for _, l := range b.waiters {
		l.offset = end
	}
	w.waiting = append(w.waiting, b.waiters...)
	return true
}

// appendFailed reverts the state to what it was before the batch that could not be
// appended (CoordinatorContext.failCurrentBatch). The operations behind it are undone too. They
// have done nothing wrong, so their clients are told to try again.
func (p *partition) appendFailed(err error) {
	switch tooFew := errors.Is(err, replication.ErrNotEnoughReplicas); {
	case !tooFew:
		p.logger.Warn("records were not appended", "error", err)
	case !p.tooFewReplicas:
		p.tooFewReplicas = true
		p.logger.Error("records cannot be appended for now", "error", err)
	}
	lost := p.writes.takeUnwritten()
	p.revert(lost[0].base)
	own, others := clientError(err), error(kerr.CoordinatorNotAvailable)
	if errors.Is(own, kerr.NotCoordinator) {
		others = own
	}
	if first := lost[0]; first.producer != nil {
		first.waiters[0].finish(own)
	} else {
		first.fail(own)
	}
	for _, b := range lost {
		b.fail(others)
	}
}
