package txnapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// EndTxn serves EndTxn (26), versions 0-5. It commits or aborts a transaction. The answer comes
// when the decision is replicated; the markers are written afterwards.
//
// v2 adds the error PRODUCER_FENCED. From v5 on each transaction gives the producer a new epoch,
// which the answer contains (KIP-890).
func EndTxn(r *broker.Request, q *kmsg.EndTxnRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.EndTxnResponse)
	end := transactions.EndRequest{ID: q.TransactionalID, ProducerID: q.ProducerID, Epoch: q.ProducerEpoch, Commit: q.Commit}
	if q.Version >= 5 {
		end.Version = 2
	}
	t, err := step(r, end.ID, func(s *transactions.Shard, fresh int64) (*transactions.Transaction, coordinator.Outcome, error) {
		end := end
		end.Fresh = fresh
		return s.EndTransaction(end)
	})
	if err != nil {
		resp.ProducerID, resp.ProducerEpoch, resp.ErrorCode = -1, -1, producerCode(err, q.Version, 2)
		return resp, broker.Ended(r.Ctx)
	}
	resp.ProducerID, resp.ProducerEpoch = t.ProducerID, t.Epoch
	return resp, nil
}
