package txnapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// InitProducerID serves InitProducerId (22), versions 0-5. Without a transactional id the producer
// gets a new producer id with epoch 0 from any broker. With one it gets the next epoch of its
// producer id from the coordinator, after an open transaction has been aborted.
//
// v3 adds the producer's current id and epoch (KIP-360), v4 the error PRODUCER_FENCED.
func InitProducerID(r *broker.Request, q *kmsg.InitProducerIDRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.InitProducerIDResponse)
	var err error
	resp.ProducerID, resp.ProducerEpoch, err = initProducer(r, q)
	if err != nil {
		resp.ProducerID, resp.ProducerEpoch, resp.ErrorCode = -1, -1, producerCode(err, q.Version, 4)
		return resp, broker.Ended(r.Ctx)
	}
	return resp, nil
}

func initProducer(r *broker.Request, q *kmsg.InitProducerIDRequest) (id int64, epoch int16, err error) {
	if q.Version >= 3 && (q.ProducerID == -1) != (q.ProducerEpoch == -1) {
		return -1, -1, kerr.InvalidRequest
	}
	if q.TransactionalID == nil {
		id, err := r.Broker.NextProducerID(r.Ctx)
		return id, 0, err
	}
	init := transactions.InitRequest{
		ID: *q.TransactionalID, TimeoutMs: q.TransactionTimeoutMillis, ProducerID: q.ProducerID, Epoch: q.ProducerEpoch,
	}
	if err := init.Validate(r.Broker.Settings.TransactionMaxTimeoutMs); err != nil {
		return -1, -1, err
	}
	t, err := step(r, init.ID, func(s *transactions.Shard, fresh int64) (*transactions.Transaction, coordinator.Outcome, error) {
		init := init
		init.Fresh = fresh
		return s.InitProducerID(init)
	})
	switch {
	case err != nil:
		return -1, -1, err
	case t == nil:
		return -1, -1, kerr.ConcurrentTransactions
	}
	return t.ProducerID, t.Epoch, nil
}
