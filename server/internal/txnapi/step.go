package txnapi

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// requestTimeout bounds how long a step of a transaction or a marker may take to be replicated
// (request.timeout.ms).
const requestTimeout = 30 * time.Second

// operation changes a transaction, and returns its new state. It gets a fresh producer id, or -1
// until it needs one.
type operation func(s *transactions.Shard, fresh int64) (*transactions.Transaction, coordinator.Outcome, error)

// step runs op on the shard of a transactional id, and returns the new state once it is
// replicated.
func step(r *broker.Request, id string, op operation) (*transactions.Transaction, error) {
	if id == "" {
		return nil, kerr.InvalidRequest
	}
	ctx, cancel := context.WithTimeout(r.Ctx, requestTimeout)
	defer cancel()
	return stepIn(ctx, r.Broker, r.Broker.TransactionPartition(id), op)
}

// stepIn is step for a partition of __transaction_state, without a timeout.
func stepIn(ctx context.Context, b *broker.Broker, partition int32, op operation) (*transactions.Transaction, error) {
	t, needsProducerID, err := tryStep(ctx, b, partition, op, -1)
	if !needsProducerID {
		return t, err
	}
	// This may wait for the controller, so the shard cannot do it.
	fresh, err := b.NextProducerID(ctx)
	if err != nil {
		return nil, err
	}
	t, _, err = tryStep(ctx, b, partition, op, fresh)
	return t, err
}

// tryStep runs op once. If needsProducerID is set, op has changed nothing, and must run again with a fresh id.
func tryStep(
	ctx context.Context, b *broker.Broker, partition int32, op operation, fresh int64,
) (t *transactions.Transaction, needsProducerID bool, err error) {
	t, err = coordinator.Write(ctx, b.Transactions, partition,
		func(s *transactions.Shard) (*transactions.Transaction, coordinator.Outcome, error) {
			return op(s, fresh)
		})
	return t, errors.Is(err, transactions.ErrNeedsProducerID), err
}

// read runs op, which changes nothing, on the shard of a transactional id.
func read[T any](ctx context.Context, b *broker.Broker, id string, op func(*transactions.Shard) (T, error)) (none T, err error) {
	if id == "" {
		return none, kerr.InvalidRequest
	}
	var answer T
	err = b.Transactions.Read(ctx, b.TransactionPartition(id), func(s *transactions.Shard, _ int64) (err error) {
		answer, err = op(s)
		return err
	})
	if err != nil {
		return none, err // op may still run if the context has ended.
	}
	return answer, nil
}

// producerCode returns the code of an error for a producer. Versions before knowsFenced have no
// PRODUCER_FENCED.
func producerCode(err error, version, knowsFenced int16) int16 {
	if errors.Is(err, kerr.ProducerFenced) && version < knowsFenced {
		return kerr.InvalidProducerEpoch.Code
	}
	return errorCode(err)
}

// errorCode is [broker.ErrorCode], but after a timeout the coordinator is not available.
func errorCode(err error) int16 {
	if errors.Is(err, context.DeadlineExceeded) {
		return kerr.CoordinatorNotAvailable.Code
	}
	return broker.ErrorCode(err)
}
