package workload

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Record is what the code is asked to send.
type Record struct{ Key, ID string }

// Code is the code under test, for one run. One goroutine calls Open, Send and Close in turn, and each of them may block.
// An error that wraps judge.ErrUndecided is not the fault of that code, and ends the test without a verdict.
type Code interface {
	// Open starts the code. ctx ends with the run.
	Open(ctx context.Context, to Listener) error
	// Send makes one call of the code.
	Send(records []Record)
	Close() error
}

// Listener hears from the code, on any goroutine.
type Listener interface {
	// Started says that the start of the code has returned. A result says so too.
	Started()
	// Result takes the result of a record, and reports whether it knows the id.
	Result(id string, err error) bool
	// Ended says that the code has ended, with an error or without.
	Ended(err error)
}

// Process is [Code] that runs in another process.
type Process interface {
	// CPU returns the processor time that it has used.
	CPU() time.Duration
	// Places says where it is, which may end it.
	Places() []string
	// HasExited reports whether it has ended, and all its output has been read.
	HasExited() bool
	// Output returns the end of what it has printed, apart from results.
	Output() string
}

// Crash is an end that no fault excuses, such as a panic.
type Crash struct {
	Message string
	// Stack has a line for each call, the innermost first. It may be empty.
	Stack []string
}

func (c *Crash) Error() string { return c.Message }

// CutOff keeps later records from the brokers, as the end of a process would. Otherwise a client that lives on after its
// close could hide a missing flush. A request with acks=0 passes, because it may have been sent before the close.
func CutOff(c cluster.Cluster) error {
	hold := func(q *faults.Request) (kmsg.Response, error) {
		if produce, is := q.Body.(*kmsg.ProduceRequest); is && produce.Acks == 0 {
			return q.Work()
		}
		<-q.Context.Done()
		return nil, q.Context.Err()
	}
	_, err := engine.Of(c).Faults.Trap(faults.Fault{APIs: []string{"Produce"}, Count: faults.Always, Handle: hold}, true)
	engine.Of(c).CutOffAt.Store(new(time.Now()))
	return err
}
