package broker

import (
	"context"
	"slices"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// Append appends a batch of the broker's own with acks=all. The caller may append it again.
func (b *Broker) Append(ctx context.Context, r *replication.Replica, batch log.Batch) error {
	return b.appendWith(ctx, r, batch, func(own log.Batch) (*replication.Pending, error) { return r.Append(own, AcksAll) })
}

// AppendMarker is [Broker.Append] for the marker that ends a transaction; see
// [replication.Replica.AppendMarker].
func (b *Broker) AppendMarker(ctx context.Context, r *replication.Replica, marker log.Batch, bumping bool) error {
	return b.appendWith(ctx, r, marker, func(own log.Batch) (*replication.Pending, error) { return r.AppendMarker(own, bumping) })
}

// appendWith checks a batch, passes a copy to queue, and waits until it is committed.
func (b *Broker) appendWith(
	ctx context.Context, r *replication.Replica, batch log.Batch, queue func(log.Batch) (*replication.Pending, error),
) error {
	if err := r.CheckAppend(AcksAll); err != nil {
		return err
	}
	if limit := b.MaxMessageBytes(r.ID().Topic); limit > 0 && len(batch.Raw) > limit {
		return log.ErrMessageTooLarge
	}
	batch.Raw = slices.Clone(batch.Raw) // the log changes and keeps these bytes
	pending, err := queue(batch)
	if err != nil {
		return err
	}
	select {
	case <-pending.Committed():
	case <-ctx.Done():
	}
	_, err = pending.Result()
	return err
}
