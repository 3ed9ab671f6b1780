package txnapi

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
)

// LogRefusal logs why a partition has refused a batch with an error that ends the producer's
// transaction, and what the partition knows of that producer. It ignores other errors. The
// coordinator logs its own refusals.
func LogRefusal(r *broker.Request, replica *replication.Replica, b log.ProducerBatch, err error) {
	code := kerr.TypedErrorForCode(broker.ErrorCode(err))
	var reason string
	switch {
	case code == kerr.InvalidProducerEpoch && b.Transactional:
		reason = "the partition has a newer epoch of the producer"
	case code == kerr.InvalidTxnState && b.Transactional:
		reason = "a marker has ended the transaction since the coordinator confirmed it"
	case code == kerr.InvalidTxnState:
		reason = "the batch is not transactional, but its producer has an open transaction in the partition"
	default:
		return
	}
	args := []any{
		"error", code.Message, "reason", reason, "request", r.Key.Name(), "version", r.Version,
		"topic", replica.Topic(), "partition", replica.ID().Partition,
		"requestProducerID", b.ProducerID, "requestEpoch", b.ProducerEpoch,
	}
	for _, p := range replica.Log().Producers() {
		if p.ID == b.ProducerID {
			args = append(args, "epoch", p.Epoch, "transactionStartOffset", p.TxnStart, "coordinatorEpoch", p.CoordinatorEpoch)
		}
	}
	r.Broker.Logger.Warn("a partition refuses a batch of a transactional producer", args...)
}
