package txnapi

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// FinishTransaction writes the markers of a decided transaction, and completes it when all
// partitions have theirs (TransactionMarkerChannelManager). partition is that of
// __transaction_state. When ctx ends, the next coordinator starts again.
func FinishTransaction(ctx context.Context, b *broker.Broker, partition int32, d transactions.Decision) {
	written := make([]bool, len(d.Partitions))
	broker.Together(len(written), func(i int) { written[i] = finishPartition(ctx, b, d, d.Partitions[i]) })
	if slices.Contains(written, false) {
		return
	}
	b.Retry(ctx, func() bool {
		_, err := stepIn(ctx, b, partition, func(s *transactions.Shard, fresh int64) (_ *transactions.Transaction, o coordinator.Outcome, err error) {
			// The next shard sends the markers again, and must not find the transaction complete
			// while they are on their way.
			if err = ctx.Err(); err == nil {
				o, err = s.Complete(d, fresh)
			}
			return nil, o, err
		})
		if err == nil || ctx.Err() != nil {
			return true
		}
		if !errors.Is(err, kerr.NotCoordinator) && !errors.Is(err, kerr.CoordinatorLoadInProgress) {
			b.Logger.Warn("a transaction cannot be completed yet", "transactionalID", d.ID, "error", err)
		}
		return false
	})
}

// finishPartition writes the marker of one partition, and reports whether the partition has it or
// has been deleted. After false the transaction stays as it is until the next epoch of its coordinator.
func finishPartition(ctx context.Context, b *broker.Broker, d transactions.Decision, p transactions.Partition) (written bool) {
	b.Retry(ctx, func() bool {
		if b.Pass(ctx) != nil || ctx.Err() != nil {
			return true
		}
		if written = broker.FindPartition(b.Image(), p.Topic, p.Partition) == nil; written {
			return true
		}
		marker := kmsg.WriteTxnMarkersRequestMarker{
			ProducerID: d.ProducerID, ProducerEpoch: d.Epoch, Committed: d.Commit,
			CoordinatorEpoch: d.CoordinatorEpoch, TransactionVersion: int8(d.Version),
		}
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		var result markerResult
		unreached := b.AtLeader(ctx, p.Topic, p.Partition, func(ctx context.Context, leader *broker.Broker) {
			result = markerResultOf(writeMarker(ctx, leader, &marker, p.Topic, p.Partition))
		})
		if unreached != nil {
			return false
		}
		switch result {
		case markerWritten:
			written = true
		case markerRetriable:
			return false
		case markerFenced:
			b.Logger.Info("a newer coordinator or producer finishes a transaction", "transactionalID", d.ID)
		case markerRefused:
			b.Logger.Error("a transaction cannot end, because a partition refuses its marker",
				"transactionalID", d.ID, "topic", p.Topic, "partition", p.Partition)
		}
		return true
	})
	return written
}

// markerResult is what to do after an attempt to write a marker.
type markerResult int

const (
	markerWritten markerResult = iota
	markerRetriable
	markerFenced
	markerRefused
)

// markerResultOf is TransactionMarkerRequestCompletionHandler.onComplete.
func markerResultOf(err error) markerResult {
	if errors.Is(err, replication.ErrStopped) || errors.Is(err, context.Canceled) {
		return markerRetriable
	}
	switch broker.ErrorCode(err) {
	case 0, kerr.UnsupportedForMessageFormat.Code, kerr.UnsupportedVersion.Code: // such logs have no transactions
		return markerWritten
	case kerr.InvalidProducerEpoch.Code, kerr.TransactionCoordinatorFenced.Code:
		return markerFenced
	case kerr.UnknownTopicOrPartition.Code, kerr.NotLeaderForPartition.Code, kerr.NotEnoughReplicas.Code,
		kerr.NotEnoughReplicasAfterAppend.Code, kerr.RequestTimedOut.Code, kerr.KafkaStorageError.Code:
		return markerRetriable
	}
	return markerRefused // an IllegalStateException in Kafka
}
