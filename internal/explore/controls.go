package explore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// controlRuns remembers the control runs of an exploration, as many accidents ask for the same ones.
type controlRuns struct {
	byChange sync.Map // of func() *judge.Control
	// hung is set once a control run has reached its time limit, as a job does that waits for a number of records.
	hung atomic.Bool
}

// controls returns the control runs for the judge. The caller carries out each new one, in place of its own run.
func (e *explorer) controls(ctx context.Context) judge.Controls {
	return func(c judge.Change) *judge.Control {
		once, _ := e.controlRuns.byChange.LoadOrStore(c.String(), sync.OnceValue(func() *judge.Control { return e.runControl(ctx, c) }))
		return once.(func() *judge.Control)()
	}
}

// runControl returns nil if the program does not end as it does with its usual input.
func (e *explorer) runControl(ctx context.Context, c judge.Change) *judge.Control {
	if ctx.Err() != nil || e.controlRuns.hung.Load() {
		return nil
	}
	e.countControl()
	spec := e.faultless("in a control run")
	spec.InputChange = &c
	spec.Expect = nil
	if !e.baseline.Service {
		spec.Limit = 3*e.baseline.Took + 10*time.Second
		if e.Timeout > 0 {
			spec.Limit = min(spec.Limit, e.Timeout)
		}
	}
	result, err := e.program.Run(ctx, spec)
	if result.Report != nil && result.Report.End == judge.TimedOut {
		e.controlRuns.hung.Store(true)
		e.note(report.Unjudged, "No control runs: the program was not done in time when its input was changed.")
	}
	if err != nil || result.Report == nil || result.Report.Outcome == judge.NotStaged || result.Report.End != e.baseline.End {
		return nil
	}
	control := &judge.Control{Change: c, Outputs: map[string]match.Records{}}
	for name, out := range result.Outputs {
		control.Outputs[name] = out.Records
	}
	return control
}

func (e *explorer) countControl() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.progress.Controls++
	e.showProgress(nil)
}
