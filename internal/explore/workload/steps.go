package workload

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// call asks for one call of the code, with a record for each key. Like the next two steps, it does not wait.
func (r *Run) call(keys ...string) []*record {
	r.open()
	return r.ask(1, keys, r.demand)
}

// send asks for some calls with one record each.
func (r *Run) send(calls int) []*record {
	r.open()
	return r.ask(calls, []string{key}, r.demand)
}

func (r *Run) sendInOneCall(records int) []*record {
	keys := make([]string, records)
	for i := range keys {
		keys[i] = r.keys[r.keysUsed%len(r.keys)]
		r.keysUsed++
	}
	return r.call(keys...)
}

// sendUntil sends a record every few seconds, unless the last one has no result yet. It returns the last call.
func (r *Run) sendUntil(isDone func() bool) (last []*record) {
	for !isDone() && !r.isOver() {
		last = r.send(1)
		r.wait(func() bool { return last[0].hasResult() || r.hasEnded }, isDone)
		next := time.Now().Add(3 * time.Second)
		r.wait(r.ended, func() bool { return isDone() || time.Now().After(next) })
	}
	return last
}

// allow sets the demand for the next records, and for those that the code still holds.
func (r *Run) allow(d demand) {
	r.demand = d
	r.relax(d)
}

// warmUp makes the first call, and waits for its records.
func (r *Run) warmUp(keys ...string) {
	call := r.call(keys...)
	r.awaitStart()
	// The first send may need long on a busy machine.
	limit := r.Patience
	if r.isFirst() || r.pace.Lags {
		limit = r.quiet()
	}
	if r.awaitComputing(limit, func() bool { return !call[0].isPending() || r.Accident.Status().Begun }) {
		r.settle(call)
		// A record is stored before its response arrives, and the next step is meant for an idle client.
		r.awaitFor(time.Second, call[len(call)-1].hasResult)
		r.sleep(tick)
	}
}

// sendIntoAccident sends the record that begins the accident, and then one more.
func (r *Run) sendIntoAccident() {
	r.send(1)
	r.await(r.quiet(), func() bool { return r.Accident.Status().Begun })
	r.send(1)
}

// delayNextRequest holds the next request with records for some time.
func (r *Run) delayNextRequest(d time.Duration) {
	hold := func(q *faults.Request) (kmsg.Response, error) {
		r.sleep(d)
		return q.Work()
	}
	r.trap(faults.Fault{APIs: []string{"Produce"}, Count: 1, Handle: hold})
}

// trap is a fault of requests. Its handle is nil if it could not be added.
type trap struct{ handle *faults.Handle }

func (r *Run) trap(f faults.Fault) trap {
	handle, err := engine.Of(r.Cluster).Faults.Trap(f, false)
	r.check(err)
	return trap{handle}
}

// end removes the fault, and returns the number of requests that it has applied to.
func (t trap) end() (hits int) {
	if t.handle == nil {
		return 0
	}
	t.handle.Remove()
	return t.handle.Hits()
}
