package accident

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/faults"
)

// Clients see these errors as a closed connection. A cluster's own Produce gets them, and
// tries again after errUnwritten and errSilent.
var (
	errUnwritten  = fmt.Errorf("the leader crashed in an accident: %w", errorcode.Err(kerr.NotLeaderForPartition.Code))
	errUnanswered = errors.New("the leader crashed in an accident before it responded")
	errSilent     = fmt.Errorf("the connection went silent in an accident: %w", errorcode.Err(kerr.NotLeaderForPartition.Code))
)

// request is the request that an accident has caught. The accident decides when it is carried
// out, and whether it is answered.
type request struct {
	*faults.Request
	work    func()        // lets the broker begin
	working chan struct{} // closed by work
	worked  chan struct{}
	verdict chan error // nil lets the answer leave
	// refusal fails a part of the request. It may be nil.
	refusal *faults.Fault
}

func newRequest(q *faults.Request) *request {
	r := &request{Request: q, working: make(chan struct{}), worked: make(chan struct{}), verdict: make(chan error, 1)}
	r.work = sync.OnceFunc(func() { close(r.working) })
	return r
}

// serve handles the request as the accident says.
func (r *request) serve() (kmsg.Response, error) {
	select {
	case <-r.working:
	case err := <-r.verdict:
		if err != nil {
			return nil, err
		}
		return r.carryOut()
	}
	answer, err := r.carryOut()
	close(r.worked)
	return answer, cmp.Or(<-r.verdict, err)
}

// carryOut lets the broker handle what the accident does not refuse.
func (r *request) carryOut() (kmsg.Response, error) {
	if r.refusal == nil {
		return r.Work()
	}
	// A request meets only those faults of its cluster that are older than itself, so the refusal gets a set of its own.
	set := faults.NewSet([]kmsg.Key{kmsg.Produce}, func() {})
	if _, err := set.Trap(*r.refusal, false); err != nil {
		return nil, err
	}
	whole, rest := *r.Request, *r.Request
	return set.RunTraps(&whole, &faults.Server{
		Topics: func(name string, id [16]byte) (string, [16]byte, bool) { return r.TopicName(name, id), id, true },
		Work: func(body kmsg.Request) (kmsg.Response, error) {
			rest.Body = body
			return rest.Work()
		},
	})
}

// pass lets the request go on undisturbed.
func (r *request) pass() { r.end(nil) }

// end gives the verdict. The first one counts.
func (r *request) end(err error) {
	select {
	case r.verdict <- err:
	default:
	}
}

// lacksIdempotence reports whether the request has records that no sequence numbers keep in order.
func (r *request) lacksIdempotence() bool {
	return slices.ContainsFunc(Points(r.Request), func(p Point) bool { return p.lacksIdempotence })
}

// needsFollowers reports whether the answer waits until followers have what was written.
func (r *request) needsFollowers() bool {
	produce, is := r.Body.(*kmsg.ProduceRequest)
	return !is || produce.Acks == broker.AcksAll
}
