package txnapi

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// VerificationEnabled reports whether brokers verify that partitions have been added to
// transactions.
func VerificationEnabled(b *broker.Broker, m *election.Image) bool {
	return b.Values(m).Bool("transaction.partition.verification.enable")
}

// Verify asks the coordinator of a transaction whether partitions have been added to it, or with
// add adds them (AddPartitionsToTxnManager). It returns the error of each partition.
func Verify(ctx context.Context, b *broker.Broker, q transactions.AddRequest, add bool) []error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	q.Version = 2
	p := broker.FindPartition(b.Image(), broker.TransactionState, b.TransactionPartition(q.ID))
	if p != nil && p.Leader >= 0 && !b.Config.Fabric.Joined(fabric.Broker(p.Leader)) {
		return slices.Repeat([]error{kerr.NetworkException}, len(q.Partitions)) // a dead broker refuses connections
	}
	errs := make([]error, len(q.Partitions))
	unreached := b.AtLeader(ctx, broker.TransactionState, b.TransactionPartition(q.ID), func(ctx context.Context, coordinator *broker.Broker) {
		errs = addOrVerify(ctx, coordinator, q, !add)
	})
	for i, err := range errs {
		switch {
		case unreached == nil:
			err = kerr.ErrorForCode(errorCode(err))
		case errors.Is(unreached, kerr.LeaderNotAvailable):
			err = kerr.CoordinatorNotAvailable
		case errors.Is(unreached, kerr.NotLeaderForPartition):
			err = kerr.NotCoordinator
		default:
			err = kerr.NetworkException
		}
		if errors.Is(err, kerr.ProducerFenced) {
			err = log.ErrInvalidProducerEpoch
		}
		errs[i] = err
	}
	return errs
}

// AddRetries returns a function that pauses before a partition is added again, because the
// producer's last transaction is still being completed. It returns false when it is time to give
// up (add.partitions.to.txn.retry.backoff.ms and .max.ms).
func AddRetries(ctx context.Context, b *broker.Broker) func() bool {
	pause := b.Static.Ms("add.partitions.to.txn.retry.backoff.ms")
	deadline := time.Now().Add(b.Static.Ms("add.partitions.to.txn.retry.backoff.max.ms"))
	return func() bool { return time.Now().Add(pause).Before(deadline) && broker.Wait(ctx, pause) }
}
