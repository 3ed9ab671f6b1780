// Package explore finds out whether a program can lose records. It runs the program without faults, then once for each
// accident at each point, and compares.
package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// The defaults of [Options].
const (
	DefaultRuns   = 200
	DefaultBudget = 5 * time.Minute
)

const (
	firstLimit = time.Minute      // for the first run
	recovery   = 20 * time.Second // for a client to find its way after the outage
)

// Options say what is tried, and what fails. Zero values mean the defaults.
type Options struct {
	// Runs is the most runs with an accident. None begins when the Budget is spent.
	Runs   int
	Budget time.Duration
	// Only are the names of runs that replace the plan.
	Only   []string
	Outage time.Duration
	// Timeout replaces the time limit of a run, which by default follows from the first one.
	Timeout  time.Duration
	Parallel int
	FailOn   []audit.Kind
	// Expect replaces what its topics get without faults.
	Expect []audit.Expectation
	// InTest means that the program is a test: it cannot be killed, and each run is judged at once.
	InTest bool
	// Replay returns the command that repeats a run, or all for "".
	Replay func(name string) string
	// Progress is called with the plan, and after each run. It may be nil.
	Progress func(r *Report, planned int)
}

func (o *Options) expects(topic string) bool {
	return slices.ContainsFunc(o.Expect, func(x audit.Expectation) bool { return x.Topic == topic })
}

// Runner runs the program on a fresh cluster. A trial that it does not end is left out; an error ends the exploration.
type Runner func(context.Context, *Trial) error

// Tune changes defaults of a cluster that is one of many on a busy machine.
func Tune(o *cluster.Options) {
	configs := map[string]string{
		"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1",
		"replica.lag.time.max.ms": "30000", "default.replication.factor": fmt.Sprint(min(3, max(1, o.Brokers))),
	}
	maps.Copy(configs, o.Configs)
	o.Configs = configs
}

type explorer struct {
	Options
	runner Runner
	normal *normal

	mu     sync.Mutex // guards report while runs are under way
	report *Report
}

// Explore explores a program. When ctx ends, it returns what is known.
func Explore(ctx context.Context, o Options, runner Runner) (*Report, error) {
	steps, err := o.complete()
	if err != nil {
		return nil, err
	}
	begun := time.Now()
	r := &Report{WithoutFaults: map[string]int64{}, Outage: o.Outage, Runs: []*Run{}, Findings: []Finding{}, Notes: []string{}}
	e := &explorer{Options: o, runner: runner, report: r}
	if err = e.learn(ctx); err == nil {
		err = e.explore(ctx, steps, begun.Add(o.Budget))
	}
	if found, is := errors.AsType[foundAtOnce](err); is {
		r.Runs, err = []*Run{found.Run}, nil
	}
	if r.Interrupted = ctx.Err() != nil; r.Interrupted {
		err = nil
	}
	r.Took = time.Since(begun)
	r.conclude()
	return r, err
}

// complete checks the options, fills in the defaults, and returns the steps of Only.
func (o *Options) complete() (steps []step, err error) {
	if min(o.Runs, o.Parallel) < 0 || min(o.Budget, o.Outage, o.Timeout) < 0 {
		return nil, errors.New("runs, parallel, budget, outage and timeout cannot be negative")
	}
	o.Runs, o.Budget, o.Parallel = cmp.Or(o.Runs, DefaultRuns), cmp.Or(o.Budget, DefaultBudget), max(1, o.Parallel)
	if o.Outage = cmp.Or(o.Outage, accident.DefaultOutage); len(o.FailOn) == 0 {
		o.FailOn = failing
	}
	for _, kind := range o.FailOn {
		if known := append(audit.Kinds(), Hung); !slices.Contains(known, kind) {
			return nil, fmt.Errorf("unknown kind of finding %q: choose some of %v", kind, known)
		}
	}
	for _, name := range o.Only {
		s, err := parseStep(name)
		if err != nil {
			return nil, err
		}
		if s.kills() && o.InTest {
			return nil, fmt.Errorf("%v: a test cannot be killed: use the command minikafka explore", s)
		}
		steps, o.Parallel = append(steps, s), min(o.Parallel, len(o.Only))
	}
	return steps, nil
}

func (e *explorer) explore(ctx context.Context, steps []step, deadline time.Time) error {
	r, total := e.report, len(steps)
	if total == 0 {
		steps, total = e.plan(e.Runs)
	}
	if total == 0 {
		return fmt.Errorf("%w: the program connected, but sent no record and joined no group: does it flush before it exits?", ErrProgram)
	}
	err := e.tryAll(ctx, steps, deadline)
	switch r.LeftOut = total - len(r.Runs); {
	case r.LeftOut == 0:
	case len(r.Runs) == len(steps):
		r.note("Left out: %d of %d runs, over the limit of %d. The points are a sample.", r.LeftOut, total, e.Runs)
	default:
		r.note("Left out: %d of %d runs%s.", r.LeftOut, total, only(time.Now().After(deadline), fmt.Sprint(", over the budget of ", e.Budget)))
	}
	return err
}

// tryAll tries steps, several at a time. The first one begins even after the deadline.
func (e *explorer) tryAll(ctx context.Context, steps []step, deadline time.Time) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	runs, slots := make([]*Run, len(steps)), make(chan struct{}, e.Parallel)
	record := func(i int, run *Run) {
		e.mu.Lock()
		defer e.mu.Unlock()
		runs[i] = run
		e.report.Runs = slices.DeleteFunc(slices.Clone(runs), func(r *Run) bool { return r == nil })
		if e.Progress != nil {
			e.Progress(e.report, len(steps))
		}
	}
	record(0, nil)
	for i, s := range steps {
		if slots <- struct{}{}; ctx.Err() != nil || i > 0 && time.Now().After(deadline) {
			break
		}
		wg.Go(func() {
			defer func() { <-slots }()
			if run, err := e.try(ctx, s); err != nil {
				cancel(err)
			} else if ctx.Err() == nil {
				record(i, run)
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// try runs a step. What a busy machine can have caused gets a second run, with more time.
func (e *explorer) try(ctx context.Context, s step) (*Run, error) {
	t, failedOnce := e.trial(s), false
	if !e.InTest {
		if err := e.runner(ctx, t); err != nil || !t.doubtful() {
			return t.run, err
		}
		t, failedOnce = e.trial(s), t.run.Fails()
	}
	t.Limit = cmp.Or(e.Timeout, t.Limit+2*recovery)
	err := e.runner(ctx, t)
	if err == nil && failedOnce && !t.run.Fails() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.report.note("Not confirmed: %v hung or failed once, but not in a second run.", s)
	}
	return t.run, err
}

func (t *Trial) doubtful() bool {
	return t.run.Outcome == NotStaged || t.run.Fails() && (t.run.Took >= t.Limit || !t.reached())
}

func (e *explorer) trial(s step) *Trial {
	limit := firstLimit
	if n := e.normal; n != nil {
		limit = 3*n.took + e.Outage + n.session + recovery
	}
	return &Trial{Limit: cmp.Or(e.Timeout, limit), step: s, options: &e.Options, normal: e.normal, watch: newWatch()}
}
