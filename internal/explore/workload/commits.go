package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/faults"
)

// commits has two runs without an accident, because clients hide most accidents at a commit from the code.
func commits(r *Run) {
	switch r.Word {
	case "refused": // The code must pass on the error.
		r.fault = "the coordinator refuses a commit"
		r.refuses = true
		r.disturbCommit(faults.Fault{Handle: refuseCommit})
	case "late-response": // The code must not take a timeout for an abort.
		r.fault = fmt.Sprint("a commit succeeds, but its response takes ", accident.LongOutage)
		r.disturbCommit(faults.Fault{DelayAnswer: accident.LongOutage})
	default:
		single(r)
	}
}

// disturbCommit applies a fault to the commit of the second record. The code need not recover, since some clients take each
// error of a commit for fatal.
func (r *Run) disturbCommit(f faults.Fault) {
	r.warmUp(key)
	r.allow(loggedError)
	f.APIs = []string{"EndTxn"}
	f.Match = isCommit
	commit := r.trap(f)
	r.settle(r.send(1))
	r.awaitFor(f.DelayAnswer, r.ended)
	r.close() // Some code commits only then.
	if hits := commit.end(); hits == 0 {
		r.miss(ErrNoCommit)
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
