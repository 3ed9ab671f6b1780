package workload

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/faults"
)

func commits(r *Run) {
	if r.Word == "refused" {
		refusedCommit(r)
	} else {
		single(r)
	}
}

// refusedCommit shows whether the code passes on the error of a commit. No accident does, because clients retry those.
// The code need not recover, since some clients take each such error for fatal.
func refusedCommit(r *Run) {
	r.warmUp(key)
	r.allow(loggedError)
	r.fault = "the coordinator refuses a commit"
	refusal := r.trap(faults.Fault{APIs: []string{"EndTxn"}, Match: isCommit, Count: 1, Handle: refuseCommit})
	r.settle(r.send(1))
	r.close() // Some code commits only then.
	if hits := refusal.end(); hits == 0 {
		r.missed = ErrNoCommit
	}
}

func isCommit(q kmsg.Request) bool { return q.(*kmsg.EndTxnRequest).Commit }

// refuseCommit responds with an error that the client knows, and after which it should abort the transaction.
func refuseCommit(q *faults.Request) (kmsg.Response, error) {
	const firstVersionWithAbortable = 4 // KIP-890
	response := q.Body.ResponseKind().(*kmsg.EndTxnResponse)
	response.ErrorCode = kerr.InvalidProducerIDMapping.Code
	if response.Version >= firstVersionWithAbortable {
		response.ErrorCode = kerr.TransactionAbortable.Code
	}
	return response, nil
}
