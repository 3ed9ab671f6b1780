package explore

import (
	"context"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// withDeadline is [context.WithDeadline], but the zero time means none.
func withDeadline(ctx context.Context, deadline time.Time) (context.Context, context.CancelFunc) {
	if deadline.IsZero() {
		return ctx, func() {}
	}
	return context.WithDeadline(ctx, deadline)
}

// isOptional reports whether a run is one of those that a test may lack the time for.
func (e *explorer) isOptional(s scenario.Scenario) bool { return slices.Contains(e.plan.Optional(), s) }

// deadlineOf returns when a run must have ended, or the zero time.
func (e *explorer) deadlineOf(s scenario.Scenario) time.Time {
	if !e.ExtrasDeadline.IsZero() && e.isOptional(s) {
		return e.ExtrasDeadline
	}
	return e.Deadline
}

// hasTimeForRun reports whether a further run can be expected to end before its deadline.
func (e *explorer) hasTimeForRun(s scenario.Scenario) bool {
	deadline := e.deadlineOf(s)
	if deadline.IsZero() {
		return true
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	needed := e.longest
	if !e.Virtual {
		needed += e.Outage
	}
	if time.Until(deadline) < needed {
		e.outOfTime.Store(true)
	}
	return !e.outOfTime.Load()
}

// timeoutName returns what the user must raise for a later deadline.
func (e *explorer) timeoutName() string {
	if e.ExtrasDeadline.IsZero() {
		return "the -timeout of go test"
	}
	return "the test's timeout"
}
