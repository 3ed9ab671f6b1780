package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/log"
)

// Upper bounds of the bytes that a record has besides its key and value, and a batch
// besides its records.
const (
	recordOverhead = 32
	batchOverhead  = 61
)

func sizeOf(key, value []byte) int { return recordOverhead + len(key) + len(value) }

// execute runs an operation and writes its records. An error of the operation is the
// answer at once.
func (p *partition) execute(op func(Shard) (Outcome, error), of *log.ProducerBatch, answer func(error)) {
	out, err := p.call(op)
	if err != nil {
		answer(err)
		return
	}
	p.write(out, of, answer)
}

// call runs an operation. A panic fails the operation, and not the broker.
func (p *partition) call(op func(Shard) (Outcome, error)) (out Outcome, err error) {
	panicked := p.guarded("running an operation", func() { out, err = op(p.shard) })
	return out, cmp.Or(panicked, err)
}

// newWaiter returns a waiter with the answers that are not nil. Its time starts now.
func (p *partition) newWaiter(answers ...func(error)) *waiter {
	w := &waiter{answers: slices.DeleteFunc(answers, func(f func(error)) bool { return f == nil })}
	if d := p.rt.config.WriteTimeout; d > 0 {
		w.deadline = time.Now().Add(d)
		p.writes.timeouts = append(p.writes.timeouts, w)
	}
	return w
}

// write applies the records of an operation and adds them to the open batch
// (CoordinatorContext.append).
func (p *partition) write(out Outcome, of *log.ProducerBatch, answer func(error)) {
	var done func(error)
	if out.Done != nil {
		done = func(err error) { _ = p.guarded("completing an operation", func() { out.Done(err) }) }
	}
	w := p.newWaiter(done, answer)
	if len(out.Records) == 0 {
		p.follow(w)
		return
	}
	if of != nil {
		p.closeBatch()
		defer p.closeBatch()
		out.Splits = false
	}
	if !out.Splits && !p.makeRoom(out.Records...) {
		p.logger.Error("records of one operation are too large for a batch", "records", len(out.Records))
		w.finish(kerr.UnknownServerError) // RecordTooLargeException
		return
	}
	now := time.Now()
	for i, r := range out.Records {
		if out.Splits && !p.makeRoom(r) {
			p.logger.Error("a record is too large for a batch", "bytes", len(r.Key)+len(r.Value))
			w.finish(kerr.UnknownServerError)
			return
		}
		b := p.writes.open
		if b == nil {
			b = p.openBatch(of)
		}
		if i == len(out.Records)-1 {
			b.waiters = append(b.waiters, w)
		}
		if err := p.apply(out, r, of); err != nil {
			b.waiters = append(b.waiters, w)
			p.abandon(b, err)
			return
		}
		b.add(log.Record{Key: r.Key, Value: r.Value}, now)
		p.writes.next++
	}
}

func (p *partition) apply(out Outcome, r Record, of *log.ProducerBatch) error {
	if out.Applied {
		return nil
	}
	at := Position{Offset: p.writes.next, ProducerID: -1, ProducerEpoch: -1}
	if of != nil {
		at.ProducerID, at.ProducerEpoch = of.ProducerID, of.ProducerEpoch
	}
	return p.try("applying a record", func() error { return p.shard.Replay(at, r) })
}

// checkProducer returns the error that the log will have for a producer's batch, after
// those that are queued. The batch is refused now, because a failed append takes all later
// batches with it.
func (p *partition) checkProducer(b *log.ProducerBatch) error {
	var earlier []log.ProducerBatch
	for _, q := range p.writes.queued { // The log knows the batch that is being appended.
		if q.producer != nil && q.producer.ProducerID == b.ProducerID {
			earlier = append(earlier, *q.producer)
		}
	}
	if err := p.log.CheckProducer(*b, earlier); err != nil {
		return clientError(err)
	}
	return nil
}

// endTransaction writes the marker that ends a producer's transaction.
func (p *partition) endTransaction(marker *log.ProducerBatch, answer func(error)) {
	p.closeBatch()
	b := p.openBatch(marker)
	b.waiters = append(b.waiters, p.newWaiter(answer))
	b.add(log.MarkerRecord(marker.CoordinatorEpoch, marker.Commit), time.Now())
	p.writes.next++
	replay := func() error { return p.shard.ReplayMarker(marker.ProducerID, marker.ProducerEpoch, marker.Commit) }
	if err := p.try("applying a record", replay); err != nil {
		p.abandon(b, err)
		return
	}
	p.closeBatch()
}

// follow makes an operation without records wait for everything written before it.
func (p *partition) follow(w *waiter) {
	switch b := p.writes.last(); {
	case b != nil:
		b.waiters = append(b.waiters, w)
	case p.writes.committed < p.writes.next:
		w.offset = p.writes.next
		p.writes.waiting = append(p.writes.waiting, w)
	default:
		w.finish(nil)
	}
}

func (p *partition) openBatch(of *log.ProducerBatch) *batch {
	w := &p.writes
	p.timeline.Snapshot(w.next)
	w.open = &batch{base: w.next, bytes: batchOverhead, began: time.Now(), producer: of}
	return w.open
}

// makeRoom closes the open batch if the records do not fit into it. It returns false if
// they are too large for any batch.
func (p *partition) makeRoom(records ...Record) bool {
	most, size := p.log.MaxBatchBytes(), 0
	for _, r := range records {
		size += sizeOf(r.Key, r.Value)
	}
	if batchOverhead+size > most {
		return false
	}
	if b := p.writes.open; b != nil && b.bytes+size > most {
		p.closeBatch()
	}
	return true
}

// abandon reverts a batch that the shard could not apply as a whole, which is a bug.
func (p *partition) abandon(b *batch, err error) {
	p.logger.Error("a record cannot be applied", "error", err)
	p.writes.open = nil
	p.revert(b.base)
	b.fail(kerr.UnknownServerError)
}

func (p *partition) revert(to int64) {
	p.timeline.Revert(to)
	p.writes.next = to
}
