package broker

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// persistWithin bounds how long the share coordinator is looked for (PersisterStateManager).
const persistWithin = 15 * time.Second

// Persist runs op on the share coordinator of a share-partition and returns, once op's
// records are committed, the state that op has filled in (DefaultStatePersister). It
// tries again while there is no coordinator. The codes of errors are those of Kafka's
// SharePartition.fetchPersisterError.
func (b *Broker) Persist(
	ctx context.Context, p sharecoordinator.Partition,
	op func(*sharecoordinator.Shard, *sharecoordinator.State) (coordinator.Outcome, error),
) (sharecoordinator.State, error) {
	if p.Group == "" { // Kafka's share coordinator would answer with nothing.
		return sharecoordinator.State{}, kerr.UnknownServerError
	}
	ctx, cancel := context.WithTimeout(ctx, persistWithin)
	defer cancel()
	var state *sharecoordinator.State
	var err error
	answered := b.Retry(ctx, func() bool {
		b.AwaitTopic(ctx, ShareGroupState)
		found := new(sharecoordinator.State) // The op of an earlier try may still write to its own.
		unreached := b.AtLeader(ctx, ShareGroupState, b.shareStatePartition(p), func(ctx context.Context, leader *Broker) {
			err = persistError(leader.ShareState(ctx, p, func(s *sharecoordinator.Shard) (coordinator.Outcome, error) { return op(s, found) }))
		})
		state = found
		return unreached == nil && ctx.Err() == nil && !errors.Is(err, kerr.CoordinatorNotAvailable)
	})
	switch {
	case !answered:
		return sharecoordinator.State{}, &sharecoordinator.Error{Code: kerr.CoordinatorNotAvailable, Message: "The share coordinator is not available."}
	case err != nil:
		return sharecoordinator.State{}, err
	}
	return *state, nil
}

// persistError returns the error that clients see for an error of the share coordinator.
func persistError(err error) error {
	if err == nil {
		return nil
	}
	code := kerr.UnknownServerError
	switch {
	case errors.Is(err, kerr.NotCoordinator), errors.Is(err, kerr.CoordinatorNotAvailable), errors.Is(err, kerr.CoordinatorLoadInProgress):
		code = kerr.CoordinatorNotAvailable
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		code = kerr.UnknownTopicOrPartition
	case errors.Is(err, kerr.FencedLeaderEpoch), errors.Is(err, kerr.FencedStateEpoch):
		code = kerr.NotLeaderForPartition
	}
	return &sharecoordinator.Error{Code: code, Message: err.Error()}
}
