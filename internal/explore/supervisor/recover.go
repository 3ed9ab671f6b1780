package supervisor

import (
	"context"
	"errors"
	"fmt"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// recover does what production would do after the end of an instance, and reports whether there is a next one.
func (s *supervisor) recover(ctx context.Context, ended *process.Instance) (again bool, _ error) {
	b := s.spec.Baseline
	if s.spec.Faultless() || s.last.End == judge.TimedOut || s.lack != nil || ctx.Err() != nil {
		return false, nil //nolint:nilerr // The caller notices the end of ctx itself.
	}
	if !s.instances.wasReplaced(ended) {
		s.run.Watch.Events().Note("the program " + s.last.How)
		if !b.Service && b.Work() == 0 {
			return false, nil // nobody repeats a job
		}
	}
	switch err := s.run.Accident.Await(ctx); {
	case errors.Is(err, judge.ErrUndecided):
		return false, err
	case s.instances.latest() != ended:
		return true, nil // the accident has started it
	case err != nil:
		return false, nil //nolint:nilerr // the repair meets this error again, and the run counts as not staged
	case s.instances.wasReplaced(ended):
		s.restarts++
		return true, s.instances.StartNext()
	}
	s.run.Watch.Settle(watch.Together)
	if !s.needsRestart(ctx) {
		return false, nil
	}
	s.restarts++
	s.run.Watch.Events().Note("the program was started again")
	return true, s.instances.restart(fmt.Sprintf("the program %s, and minikafka", s.last.How))
}

// needsRestart reports whether the last instance has failed or has left work. A service that does so each time has hung.
func (s *supervisor) needsRestart(ctx context.Context) bool {
	b := s.spec.Baseline
	o, err := s.observer.observe(ctx)
	if err != nil {
		return false
	}
	callsLeft := !s.driver.finished()
	workLeft := callsLeft || s.feeder.unwritten() != "" || b.LeavesInput(&o.History)
	failed := s.last.End == judge.Failed
	if s.restarts >= maxRestarts {
		if b.Service && workLeft && failed {
			s.last.How = fmt.Sprintf("%s, also after %d restarts", s.last.How, maxRestarts)
			s.last.End = judge.TimedOut
		}
		return false
	}
	incomplete := !b.Complete(&o.History, s.spec.Rules)
	if failed {
		// Without visible output, only --check can say whether the work was done.
		return workLeft || incomplete || s.command.Check != ""
	}
	return callsLeft || (incomplete && (workLeft || s.noteLack(ctx)))
}
