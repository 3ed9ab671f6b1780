package accident

import (
	"cmp"
	"errors"
	"fmt"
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
		return r.Work()
	}
	answer, err := r.Work()
	close(r.worked)
	return answer, cmp.Or(<-r.verdict, err)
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

// needsFollowers reports whether the answer waits until followers have what was written.
func (r *request) needsFollowers() bool {
	produce, is := r.Body.(*kmsg.ProduceRequest)
	return !is || produce.Acks == broker.AcksAll
}
