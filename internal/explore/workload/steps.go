package workload

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/explore/report"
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
	return r.call(slices.Repeat([]string{key}, records)...)
}

// warmUp makes the first call, and waits for its records.
func (r *Run) warmUp(keys ...string) {
	call := r.call(keys...)
	r.awaitStart()
	r.settle(call)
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
	_, err := backstage.Of(r.Cluster).Faults.Trap(faults.Fault{APIs: []string{"Produce"}, Count: 1, Handle: hold}, false)
	r.check(err)
}

// duty is some attempts, of which one must succeed.
type duty struct {
	// when completes "gets no more records ...".
	when     string
	attempts []*record
}

// mustRecover requires that a send succeeds. The code may back off or reconnect, so it gets an attempt each second until
// the Patience ends.
func (r *Run) mustRecover(when string) {
	r.await(r.quiet(), func() bool { return !r.Accident.Status().UnderWay })
	end := time.Now().Add(r.Patience)
	r.attempt(when, func(int) bool { return time.Now().Before(end) })
}

// mustDeliverNext requires that the send after the accident succeeds, because more attempts can hide a client that fails
// every other record. Transactions with librdkafka need two attempts, also on Apache Kafka.
func (r *Run) mustDeliverNext(when string) {
	if !r.Accident.Status().Begun { // The next record may share its batch with the refused one.
		r.gaps = append(r.gaps, report.Gap{
			What: "send " + when, Why: "the code held the records back", Remedy: "Let it send them within a second in this test.",
		})
		return
	}
	trace := r.Trace()
	isLibrdkafka := func(client string) bool {
		return strings.Contains(client, "rdkafka") || strings.Contains(client, "confluent")
	}
	needsTwo := slices.ContainsFunc(trace.Clients, isLibrdkafka) && trace.Count("EndTxn") > 0
	r.attempt(when, func(made int) bool { return needsTwo && made < 2 })
}

// attempt sends records until one succeeds. The results at the end of the run decide whether the duty is done.
func (r *Run) attempt(when string, again func(made int) bool) {
	d := duty{when: when}
	hasSucceeded := func(a *record) bool { return a.err == nil && (a.isStored || a.hasResult() || r.pace.Holds) }
	for {
		attempt := r.send(1)
		d.attempts = append(d.attempts, attempt...)
		r.settle(attempt)
		isDone := r.holds(func() bool { return slices.ContainsFunc(d.attempts, hasSucceeded) })
		if isDone || r.isOver() || !again(len(d.attempts)) {
			break
		}
		r.sleep(time.Second)
	}
	r.duties = append(r.duties, d)
}
