package coordinator

import (
	"context"

	"github.com/minikafka/minikafka/log"
)

// WriteOfProducer is [Runtime.Write] for a batch of a producer's transaction. b describes the
// batch; its offset and sequence numbers are ignored. If the log would refuse it after the
// queued batches, op does not run, and the error is kerr's InvalidProducerEpoch, or
// InvalidTxnState if a marker has ended the transaction that b was verified for.
func (rt *Runtime[S]) WriteOfProducer(ctx context.Context, number int32, b log.ProducerBatch, op func(S) (Outcome, error)) error {
	if b.ProducerID == -1 && b.ProducerEpoch == -1 {
		return rt.Write(ctx, number, op)
	}
	b.Control = false
	return rt.awaitChecked(ctx, number, &b, func(p *partition, answer func(error)) { p.execute(onShard(op), &b, answer) })
}

// WriteMarker appends the marker that ends a producer's transaction, and returns when it is
// committed. Its errors are those of [Runtime.WriteOfProducer], and kerr's
// TransactionCoordinatorFenced.
func (rt *Runtime[S]) WriteMarker(ctx context.Context, number int32, marker log.ProducerBatch) error {
	marker.Control = true
	return rt.awaitChecked(ctx, number, &marker, func(p *partition, answer func(error)) { p.endTransaction(&marker, answer) })
}

// awaitChecked is await for an event that writes a batch of a producer.
func (rt *host) awaitChecked(
	ctx context.Context, number int32, b *log.ProducerBatch, f func(p *partition, answer func(error)),
) error {
	b.Transactional = true
	b.Base, b.BaseSequence = -1, -1
	return rt.await(ctx, number, changes, func(p *partition, answer func(error)) {
		if err := p.checkProducer(b); err != nil {
			answer(err)
			return
		}
		f(p, answer)
	})
}
