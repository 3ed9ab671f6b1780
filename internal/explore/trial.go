package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// moment is how far apart requests arrive that a client sends together.
const moment = 40 * time.Millisecond

// Ending is how a program has ended.
type Ending struct {
	// How completes the sentence "the program ...".
	How string `json:"ending"`
	// Output is the end of what it has printed.
	Output string `json:"output,omitempty"`
	// GaveUp is set if it has reported a failure, and Hung if it has not ended in time.
	GaveUp, Hung bool `json:"-"`
	// Objection is why the user's own check has failed.
	Objection string `json:"-"`
}

// Trial is one run of the program. A [Runner] calls Begin, runs the program, and calls End.
type Trial struct {
	// Limit is the time after which the program hangs.
	Limit time.Duration

	step    step
	options *Options
	normal  *normal // nil in the first run
	meet    func()  // waits for the other one of two runs that must overlap

	cluster  engine.Cluster
	watch    *watch
	trap     *faults.Handle
	accident *accident.Handle // nil without faults, and for a kill
	begun    time.Time
	kill     chan chan struct{} // asks for the program's death, and gets the inner channel closed
	killed   atomic.Bool
	exited   chan struct{} // closed when it is too late for that
	stopped  *service      // set if the program did not end by itself

	note     string // for the report
	observed observation
	run      *Run // nil until End
}

// Name is such as "pause@orders/0#3".
func (t *Trial) Name() string { return t.step.String() }

// Faultless reports whether this is one of the runs that the others are compared with.
func (t *Trial) Faultless() bool { return t.step.kind == "" }

// Begin arms the accident in a fresh cluster.
func (t *Trial) Begin(c engine.Cluster) (err error) {
	t.cluster, t.begun, t.kill, t.exited = c, time.Now(), make(chan chan struct{}), make(chan struct{})
	if !t.Faultless() && !t.step.kills() {
		if t.accident, err = accident.Arm(c, t.step.accident(t.options.Outage)); err != nil {
			return err
		}
	}
	t.trap, err = backstage.Of(c).Faults.Trap(faults.Fault{Count: faults.Always, Handle: t.intercept}, true)
	return err
}

func (t *Trial) reached() bool { return t.killed.Load() || t.accident != nil && t.accident.Happened() }

// intercept sees each request before the accident does.
func (t *Trial) intercept(q *faults.Request) (kmsg.Response, error) {
	work, due := t.watch.see(q, t.step.point, t.options.InTest && q.ClientID == ownClient)
	if due && t.step.kills() && !t.killed.Swap(true) {
		return t.killAt(q)
	}
	if due && !t.reached() {
		t.watch.settle(moment) // or the client's other requests would race with the accident
	}
	if work {
		t.watch.busy(1)
		defer t.watch.busy(-1)
		if t.meet != nil {
			t.meet()
		}
	}
	return q.Work()
}

func (t *Trial) killAt(q *faults.Request) (kmsg.Response, error) {
	work, dead := sync.OnceValues(q.Work), make(chan struct{})
	if t.step.kind == killBeforeAnswer {
		_, _ = work() // nobody will hear of it
	}
	select {
	case t.kill <- dead:
		backstage.Of(t.cluster).Note(string(t.step.kind), -1, "the program is killed")
		<-dead
		return nil, errors.New("the program was killed")
	case <-t.exited:
		t.killed.Store(false)
		return work()
	}
}

// evict removes the members of a killed program from their groups, as the end of their sessions would do later.
func (t *Trial) evict(ctx context.Context) {
	asker := t.cluster.(interface {
		Ask(context.Context, int32, kmsg.Request) (kmsg.Response, error)
	})
	groups, _ := t.cluster.Groups() // if anything fails, the sessions do end
	for _, g := range groups {
		q := &kmsg.LeaveGroupRequest{Version: 3, Group: g.ID}
		for _, m := range g.Members {
			q.Members = append(q.Members, kmsg.LeaveGroupRequestMember{MemberID: m.ID})
		}
		_, _ = asker.Ask(ctx, g.Coordinator, q)
	}
}

// End repairs the cluster, and judges the run. check may be nil, or add an objection after the repair.
func (t *Trial) End(ending Ending, check func(*Ending)) *Run {
	took := time.Since(t.begun)
	if t.watch.settle(moment); t.watch.snapshot().unacknowledged {
		t.watch.settle(5 * moment)
	}
	t.trap.Remove()
	var err error
	if t.accident != nil {
		t.accident.End()
		err = t.accident.Wait(context.Background())
	}
	if t.accident != nil && !t.options.InTest {
		err = cmp.Or(err, t.cluster.WaitHealthy())
	}
	t.run = &Run{Name: t.Name(), Story: t.step.tell(t.options.Outage), Took: took, Ending: ending, Findings: []Finding{}, step: t.step}
	if err = cmp.Or(err, t.observe()); err != nil {
		t.run.Outcome, t.run.Error = NotStaged, err.Error()
		return t.run
	}
	report := t.audit(t.expected()...)
	if check != nil && !ending.GaveUp && !ending.Hung {
		check(&t.run.Ending)
	}
	t.judge(report)
	return t.run
}

func (t *Trial) audit(expected ...audit.Expectation) *audit.Report {
	return t.cluster.(engine.Expecter).AuditExpecting(expected...)
}

// EndTest is End for a test. By skipping, a test says that its code has reported a failure.
func (t *Trial) EndTest(failed, skipped, hung bool) *Run {
	switch {
	case hung:
		return t.End(t.overdue(), nil)
	case failed:
		return t.End(Ending{How: "failed its test", GaveUp: true, Objection: "the test failed"}, nil)
	case skipped:
		return t.End(Ending{How: "skipped its test", GaveUp: true}, nil)
	}
	return t.End(Ending{How: "reported no error"}, nil)
}

func (t *Trial) overdue() Ending {
	return Ending{How: fmt.Sprint("was not done after ", t.Limit.Round(time.Second)), Hung: true}
}
