package explore

import (
	"context"
	"sync"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/plan"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// headStart is the first run with an accident, begun beside the runs that repeat the first run without faults. A service
// spends most of each run waiting, so this saves about a quarter of the time to its first finding.
//
// It assumes that those runs will have exactly the outputs of the first one. If they do not, it is dropped.
type headStart struct {
	scenario scenario.Scenario
	cancel   context.CancelFunc
	// result waits for the end of the run.
	result func() (run.Result, error)
}

// beginHeadStart begins the run with which the plan would begin now, unless that is useless or could do harm.
func (e *explorer) beginHeadStart(ctx context.Context) {
	// With an explicit --parallel, runs may share a database, to which the others would add what the accident has lost.
	const withThePair = 3
	hasRoom := e.ParallelIsDefault && e.Parallel >= withThePair
	if !hasRoom || !e.baseline.Service || len(e.Only) > 0 {
		return
	}
	// Calls are always learned from all runs, and the user's own accident would reach the other runs too.
	traits := e.program.Traits()
	if traits.Drive || traits.Break {
		return
	}
	assumed := *e.baseline
	assumed.Normal = relearn(assumed.Normal, []judge.History{assumed.History, assumed.History})
	scenarios := plan.New(e.forPlan(traits), &assumed, e.Runs).Scenarios
	if len(scenarios) == 0 {
		return
	}
	spec := e.spec(scenarios[0])
	spec.Baseline = &assumed
	ctx, cancel := context.WithCancel(ctx)
	result := sync.OnceValues(func() (run.Result, error) { return e.program.Run(ctx, spec) })
	go func() { _, _ = result() }()
	e.headStart.Store(&headStart{scenario: spec.Scenario, cancel: cancel, result: result})
}

// isFor reports whether there is a head start, and whether it is the run of a scenario.
func (h *headStart) isFor(s scenario.Scenario) bool { return h != nil && h.scenario == s }

// dropHeadStart ends the head start if there is one, and waits for its program and its cluster.
func (e *explorer) dropHeadStart() {
	if h := e.headStart.Swap(nil); h != nil {
		h.cancel()
		_, _ = h.result()
	}
}

// runOrAwait carries out a run, or waits for it if it has had the head start.
func (e *explorer) runOrAwait(ctx context.Context, spec run.Spec) (run.Result, error) {
	h := e.headStart.Load()
	if !h.isFor(spec.Scenario) || !e.headStart.CompareAndSwap(h, nil) {
		return e.program.Run(ctx, spec)
	}
	defer h.cancel()
	defer context.AfterFunc(ctx, h.cancel)()
	return h.result()
}
