package explore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// ownClient is the client id of the records that a cluster writes itself.
const ownClient = "minikafka"

// Ending is how a program has ended.
type Ending struct {
	// How completes the sentence "the program ...".
	How string `json:"ending"`
	// Output is the end of what it has printed.
	Output string `json:"output,omitempty"`

	end judge.End
	// objection is why the user's own check has failed.
	objection string
}

// Run is one execution of the program on a fresh cluster. A [Runner] calls Execute for a command. For a test it calls
// Begin, runs the test, and calls EndTest.
type Run struct {
	// Limit is the time after which the program hangs.
	Limit time.Duration

	scenario scenario
	options  *Options
	normal   *baseline // nil in the first run
	meet     func()    // waits for the other one of two runs that must overlap

	cluster  engine.Cluster
	program  *supervisor // nil for a test
	watch    *watch
	trap     *faults.Handle
	accident injection
	act      *act // the accident, if explore plays it itself
	begun    time.Time

	events   sequence
	onset    sync.Once
	note     string // for the report
	observed observation
	report   *RunReport // nil until the run has ended
}

// Name is such as "pause@orders/0#3".
func (r *Run) Name() string { return r.scenario.String() }

// Faultless reports whether this is one of the runs that the others are compared with.
func (r *Run) Faultless() bool { return r.scenario.kind == nil }

// noise returns the topics whose records are no sign of work.
func (r *Run) noise() map[string]bool {
	noise := map[string]bool{}
	for _, topic := range r.options.Ignore {
		noise[topic] = true
	}
	if r.normal != nil {
		maps.Copy(noise, r.normal.noise)
	}
	return noise
}

// Begin arms the accident in a fresh cluster.
func (r *Run) Begin(c engine.Cluster) (err error) {
	r.cluster = c
	r.begun = time.Now()
	r.events.begin()
	if !r.Faultless() {
		if err := r.arm(); err != nil {
			return err
		}
	}
	r.trap, err = backstage.Of(c).Faults.Trap(faults.Fault{Count: faults.Always, Handle: r.intercept}, true)
	return err
}

// ownerOf tells the workload's requests from the program's. A script may write its output with minikafka produce too.
func (r *Run) ownerOf(q *faults.Request) owner {
	if q.ClientID != ownClient {
		return ofProgram
	}
	if r.program == nil || slices.ContainsFunc(accident.Points(q), func(p accident.Point) bool { return r.program.feeds(p.Topic) }) {
		return ofWorkload
	}
	return ofProgram
}

// intercept sees each request before the accident does.
func (r *Run) intercept(q *faults.Request) (response kmsg.Response, err error) {
	from := r.ownerOf(q)
	if r.program != nil && r.program.callers.sent(q) {
		if q.Body.Key() != kmsg.Produce.Int16() {
			return q.Work()
		}
		if r.program.admit(q) {
			from = ofWorkload
		}
	}
	s := r.watch.see(q, from, r.scenario.point)
	if from == ofProgram && !r.Faultless() {
		ended := r.events.send(q)
		defer func() { ended(response, err) }()
	}
	work := func() (kmsg.Response, error) { return r.serve(q, s) }
	if r.act != nil && from == ofProgram {
		return r.act.catch(q, s.due || r.awaits(atStart), work)
	}
	if r.act == nil && s.due && !r.accident.Happened() {
		r.watch.settle(together) // or the client's other requests would race with the accident
		r.onset.Do(func() { r.events.add(r.scenario.inWords() + " met the accident") })
	}
	return work()
}

// serve carries out a request.
func (r *Run) serve(q *faults.Request, s requestClass) (kmsg.Response, error) {
	if s.work {
		defer r.watch.begin(s.topics...)()
		if r.meet != nil {
			r.meet()
		}
	}
	if r.program != nil {
		r.program.beforeRequest(q, s)
	}
	response, err := q.Work()
	delivers := r.watch.noteDelivery(q, response)
	if r.program != nil {
		r.program.afterRequest(q, s, response, delivers)
	}
	r.events.served(q, response)
	return response, err
}

// EndTest judges the run of a test. By skipping, a test says that its code has reported a failure.
func (r *Run) EndTest(failed, skipped, hung bool) *RunReport {
	ending := Ending{How: "reported no error"}
	switch {
	case hung:
		ending = r.overdue()
	case failed:
		ending = Ending{How: "failed its test", end: judge.Failed, objection: "the test failed"}
	case skipped:
		ending = Ending{How: "skipped its test", end: judge.Failed}
	}
	took := time.Since(r.begun)
	err := r.repair()
	if err == nil {
		r.observed, err = r.observe()
	}
	r.conclude(ending, took, err)
	return r.report
}

func (r *Run) overdue() Ending {
	return Ending{How: fmt.Sprint("was not done after ", r.Limit.Round(time.Second)), end: judge.TimedOut}
}

// repair waits for the last requests of the program, and ends the accident.
func (r *Run) repair() error {
	r.watch.settle(together)
	if r.watch.snapshot().unacknowledged {
		r.watch.settle(5 * together)
	}
	r.trap.Remove()
	r.accident.End()
	return r.accident.Await(context.Background())
}

// doubtful reports whether a busy machine may have caused the result.
func (r *Run) doubtful() bool {
	result := r.report
	if result.Fails() {
		return result.deviates || !r.accident.Happened()
	}
	return result.Outcome == judge.NotStaged || result.deviates || r.accident.Aftermath().mistimed
}
