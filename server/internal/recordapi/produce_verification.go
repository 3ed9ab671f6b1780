package recordapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/transactions"
	"github.com/minikafka/minikafka/server/internal/txnapi"
)

// addsItself is the first version of Produce that adds partitions to transactions (KIP-890).
const addsItself = 12

// verifyTransactions asks the coordinator about the partitions in which the transaction has no
// records yet (ReplicaManager.maybeStartTransactionVerificationForPartitions).
func (p *producing) verifyTransactions() {
	b := p.r.Broker
	if p.q.Version < addsItself && !txnapi.VerificationEnabled(b, p.image) {
		return
	}
	var asked []*producePart
	p.live(func(part *producePart) {
		if part.batch.Transactional() {
			part.verified = true
			asked = append(asked, part)
		}
	})
	for again := txnapi.AddRetries(p.r.Ctx, b); ; {
		if asked = p.verifyParts(asked); len(asked) == 0 || !again() {
			break
		}
	}
	for _, part := range asked {
		p.refuseUnverified(part, kerr.ConcurrentTransactions)
	}
}

// verifyParts verifies partitions. It returns those to retry, because the producer's last
// transaction is not complete.
func (p *producing) verifyParts(parts []*producePart) (again []*producePart) {
	b, adds := p.r.Broker, p.q.Version >= addsItself
	var list []transactions.Partition
	var asked []*producePart
	for _, part := range parts {
		r := b.Replicas.Replica(part.id)
		if r == nil {
			part.err = replication.ErrNotHosted
			continue
		}
		if part.verification, part.err = r.Verify(part.batch, adds); part.verification != nil {
			asked = append(asked, part)
			list = append(list, transactions.Partition{Topic: part.topic, Partition: part.id.Partition})
		}
	}
	if len(asked) == 0 {
		return nil
	}
	first := asked[0].batch
	errs := txnapi.Verify(p.r.Ctx, b, transactions.AddRequest{
		ID: *p.q.TransactionID, ProducerID: first.ProducerID, Epoch: first.ProducerEpoch, Partitions: list,
	}, adds)
	for i, part := range asked {
		switch err := errs[i]; {
		case adds && errors.Is(err, kerr.ConcurrentTransactions):
			again = append(again, part)
		case err != nil:
			p.refuseUnverified(part, err)
		}
	}
	return again
}

// refuseUnverified answers a partition with the coordinator's error, translated for clients.
func (p *producing) refuseUnverified(part *producePart, err error) {
	part.err = err
	switch code := broker.ErrorCode(err); code {
	case kerr.TransactionAbortable.Code:
		if p.q.Version < 11 {
			part.err, part.message = kerr.InvalidTxnState, new("Partition was not added to the transaction")
		}
	case kerr.InvalidTxnState.Code:
		part.message = new("Partition was not added to the transaction")
	case kerr.ConcurrentTransactions.Code:
		if p.q.Version < addsItself {
			part.err, part.message = replication.ErrNotEnoughReplicas, unableToVerify(kerr.ConcurrentTransactions)
		}
	case kerr.NetworkException.Code, kerr.CoordinatorLoadInProgress.Code, kerr.CoordinatorNotAvailable.Code, kerr.NotCoordinator.Code:
		part.err, part.message = replication.ErrNotEnoughReplicas, unableToVerify(kerr.TypedErrorForCode(code))
	}
	if r := p.r.Broker.Replicas.Replica(part.id); r != nil {
		part.appended.LogStartOffset = r.Log().LogStartOffset()
	}
}

func unableToVerify(err *kerr.Error) *string {
	return new("Unable to verify the partition has been added to the transaction. Underlying error: " + err.Message)
}
