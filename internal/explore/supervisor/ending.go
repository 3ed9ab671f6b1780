package supervisor

import (
	"context"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/server/audit"
)

// Output that is missing when a service has finished may still be safe, as in an outbox. A last restart shows that.

// lack is the state of a run before its last restart.
type lack struct {
	run.Observation
	ending report.Ending
	// awaitsPosition is set if the program keeps its own offsets, and only its next start shows what it has promised.
	awaitsPosition bool
}

// noteLack reports whether a service that was stopped with output missing gets a last restart. An instance that has
// started after the accident has had that chance already.
func (s *supervisor) noteLack(ctx context.Context) bool {
	b := s.spec.Baseline
	keepsOwnOffsets := b.Input.Delivered && !b.Commits()
	hasRestarted := s.instances.restarts() > 0
	if s.last.End != judge.Stopped || (hasRestarted && !keepsOwnOffsets) {
		return false
	}
	leftOpen := inject.AbortTransactions(s.run.Cluster)
	o, err := s.observer.observe(ctx)
	if err != nil || s.observer.complete(&o) != nil {
		return false
	}
	o.OpenTransaction = leftOpen
	o.End = judge.Stopped
	o.Endless = s.last.endless
	o.Rested = s.last.rested
	o.Accident = s.spec.Scenario.ForJudge(s.run.Accident.Status())
	rules := judge.Rules{FailOn: []audit.Kind{audit.Lost}, Expected: s.spec.Rules.Expected, Ignored: s.spec.Rules.Ignored}
	v := judge.Judge(&o.History, b.Normal, rules)
	isMissing := slices.ContainsFunc(v.Findings, func(f judge.Finding) bool { return f.Kind == audit.Missing })
	inDoubt := v.Outcome == judge.Unclear
	if inDoubt || (isMissing && !hasRestarted) {
		s.lack = &lack{Observation: o, ending: s.last.Ending, awaitsPosition: inDoubt && keepsOwnOffsets}
	}
	return s.lack != nil
}

// afterLastRestart returns what is to be judged of a run that has had a last restart. Where possible, that is the state
// before it, so that the restart is not taken for a cause. stalled is set if only the restart has brought some output.
func (s *supervisor) afterLastRestart(ctx context.Context, after run.Observation) (_ run.Observation, _ report.Ending, stalled bool) {
	b, before := s.spec.Baseline, s.lack.Observation
	note := func(text string) {
		before.Events = append(before.Events, judge.Event{At: s.run.Elapsed(), Kind: judge.Noted, Instance: before.Restarts + 1, Text: text})
	}
	missing := b.CountMissing(&after.History, s.spec.Rules)
	stalled = missing < b.CountMissing(&before.History, s.spec.Rules)
	switch {
	case !stalled && !s.lack.awaitsPosition:
		note("a restart did not bring the missing output")
		return before, s.lack.ending, false
	case stalled && !s.spec.Patient && s.keepsNothing(ctx, &after):
		note("the producer had given up, and each restart did all the work again, so the missing output had not been kept")
		return before, s.lack.ending, false
	case !stalled || !s.spec.Patient || missing > 0:
		return after, s.last.Ending, stalled
	case s.hasStartedOver(&after) && !s.lack.awaitsPosition:
		note("a restart did all the work again, so nothing shows that the missing output had been kept")
		return before, s.lack.ending, true
	}
	note("only a restart brought the missing output")
	before.Outputs = after.Outputs
	return before, s.spec.Overdue(), true
}

// hasStartedOver reports whether the last instance has written all of an output anew, as a program does that keeps nothing.
func (s *supervisor) hasStartedOver(after *run.Observation) bool {
	b := s.spec.Baseline
	return slices.ContainsFunc(slices.Concat(b.Compared(s.spec.Rules), s.spec.Rules.Expected), func(name string) bool {
		had, usual := s.lack.Outputs[name].Records.Len(), b.Outputs[name].Records.Len()
		return 0 < had && had < usual && after.Outputs[name].Records.Len() >= had+usual
	})
}

// keepsNothing reports whether a service without work, whose producer has given up on all of an output, writes that output
// at each start. The last restart cannot show that, because an outbox would also have sent all of it. So this starts one
// more instance, for which an outbox has nothing left.
func (s *supervisor) keepsNothing(ctx context.Context, after *run.Observation) bool {
	b := s.spec.Baseline
	abandoned := s.lack.Audit.Find(audit.Abandoned)
	i := slices.IndexFunc(abandoned, func(f audit.Finding) bool {
		usual := b.Outputs[f.Topic].Records.Len()
		return usual > 0 && s.lack.Outputs[f.Topic].Records.Len() == 0 && after.Outputs[f.Topic].Records.Len() >= usual
	})
	if b.Work() > 0 || i < 0 || s.instances.restart("minikafka ends the program, and") != nil {
		return false
	}
	instance := s.instances.latest()
	defer instance.Stop(s.grace())
	topic := abandoned[i].Topic
	twice := after.Outputs[topic].Records.Len() + b.Outputs[topic].Records.Len()
	ctx, cancel := context.WithTimeout(ctx, waitsOf(s.command, s.spec).Restart)
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(observeEvery):
		}
		if o, err := s.observer.cluster.Observe(); err == nil && o.Outputs[topic].Records.Len() >= twice {
			return true
		}
	}
}
