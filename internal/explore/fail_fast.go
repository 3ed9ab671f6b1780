package explore

import (
	"context"
	"errors"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// ErrFound is the cause with which FailFast ends the context of the runs that are open at a finding.
var ErrFound = errors.New("explore: a run has a finding")

// Partial is the note of a report whose runs FailFast has cut short.
const Partial = "This report is partial, because the test has ended at its first finding."

// endsPlan reports whether FailFast ends the open runs because of one that has ended. That run may be nil. A finding of
// a stale plan does not count, because it may only come from a topic with a new name.
func (e *explorer) endsPlan(ended *report.Run) bool {
	return e.FailFast && ended != nil && ended.FailsTest() && !e.mustPlanAgain()
}

// tryUntilFinding is like tryEach, but sets hasEndedEarly instead of returning [ErrFound]. If other runs may have caused
// a finding, it repeats that run alone. If the repetition passes, the plan continues.
func (e *explorer) tryUntilFinding(ctx context.Context, scenarios []scenario.Scenario) error {
	for {
		if err := e.tryEach(ctx, scenarios); !errors.Is(err, ErrFound) {
			return err
		}
		if err := e.confirm(ctx); err != nil || e.mustPlanAgain() {
			return err
		}
		if e.hasEndedEarly = slices.ContainsFunc(e.report.Runs, (*report.Run).FailsTest); e.hasEndedEarly {
			return nil
		}
		e.repeating = false
		e.inherited = map[scenario.Scenario]*report.Run{}
		for _, r := range e.report.Runs {
			e.inherited[r.Scenario] = r
		}
	}
}

// confirm leaves in the report only findings that no other run has caused. It repeats no run if a broker has witnessed one.
func (e *explorer) confirm(ctx context.Context) error {
	if !e.sharesProcess() {
		return nil
	}
	witnessed := lists.Map(e.report.Runs, (*report.Run).OnlyWitnessed)
	if !slices.ContainsFunc(witnessed, (*report.Run).FailsTest) {
		return e.repeatAlone(ctx)
	}
	e.report.Runs = witnessed
	return nil
}
