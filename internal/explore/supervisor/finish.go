package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// finish repairs the cluster after the last instance, and judges the run. It fails only if explore cannot tell at all.
func (s *supervisor) finish(ctx context.Context) (run.Result, remains, error) {
	took := s.run.Elapsed()
	if spent := time.Duration(s.results.spent.Load()); s.spec.Faultless() && s.last.End == judge.TimedOut && spent > took/2 {
		return run.Result{}, remains{}, advice.Add(judge.Undecided("--results has taken %v, and the program %s", spent.Round(time.Second), s.last.How),
			"Make --results print the results so far, and exit, also while the program runs. It must not wait for a lock that the program holds.")
	}
	o, unread, err := s.observeEnd(ctx)
	if errors.Is(err, judge.ErrUndecided) {
		return run.Result{}, remains{}, err
	}
	o.Endless = s.last.endless
	o.Rested = s.last.rested
	if err == nil {
		err = s.observer.complete(&o)
	}
	ending, stalled := s.last.Ending, false
	if err == nil && s.lack != nil {
		o, ending, stalled = s.afterLastRestart(ctx, o)
	}
	succeeded := ending.End == judge.Succeeded || ending.End == judge.Stopped
	if err == nil && succeeded && o.AllAccepted() {
		objection := s.check(ctx) // also after a control run, because it may clean up
		if s.spec.InputChange == nil {
			ending.Objection = objection
		}
	}
	ending.Output = report.Shorten(s.output.String())
	o.Stalled = stalled
	result := s.run.Judge(o, ending, took, err)
	if errors.Is(err, errResults) && result.Accident.Happened {
		result.Report.Doubt = judge.Undecided("the run %s may have destroyed the results: %v", s.spec.Name(), err)
	}
	result.Doubtful = isDoubtful(result.Report, s.run.Accident.Status())
	result.Behavior = s.behavior(&result.History, unread)
	s.driver.exclude(result.Skipped, result.Last)
	return result, s.remains(&o, err), nil
}

// observeEnd repairs the cluster, and returns what the program has done, and how many records it has left unread.
func (s *supervisor) observeEnd(ctx context.Context) (o run.Observation, unread map[string]int, err error) {
	err = cmp.Or(s.run.Repair(), s.feeder.failure())
	if err == nil && !s.spec.Faultless() {
		err = s.run.Cluster.WaitHealthy()
	}
	if err != nil {
		return o, nil, err
	}
	leftOpen := inject.AbortTransactions(s.run.Cluster)
	o, err = s.observer.observe(ctx)
	o.OpenTransaction = leftOpen
	if err == nil {
		unread, err = s.positions.unread(o.Trace)
	}
	return o, unread, err
}

// check runs the user's check, and returns its objection for the report, or "".
func (s *supervisor) check(ctx context.Context) string {
	var tail process.Tail
	err := s.shell.run(ctx, process.Start, process.Command{Line: s.command.Check, Stdout: &tail})
	output := report.Shorten(tail.String())
	if output != "" {
		_, _ = io.WriteString(s.output, "[--check]\n"+output) // a tail takes everything
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	switch {
	case err == nil:
		return ""
	case lines[0] == "":
		return fmt.Sprint("--check ", err)
	}
	return fmt.Sprintf("--check %v (%.200s)", err, lines[len(lines)-1])
}

// isDoubtful reports whether a busy machine may have caused the result of a run.
func isDoubtful(r *report.Run, accident inject.Status) bool {
	if r.Fails() {
		return r.Deviates || !accident.Happened
	}
	return r.Outcome == judge.NotStaged || r.Deviates || accident.Mistimed
}

// behavior returns what the run has shown about the command, for the baseline.
func (s *supervisor) behavior(h *judge.History, unread map[string]int) scenario.Behavior {
	commitsOnStop := s.last.uncommitted > h.Input.Uncommitted
	return scenario.Behavior{
		Service:        h.End == judge.Stopped || s.command.Service,
		StopCode:       s.last.exitCode,
		Endless:        s.last.endless,
		CommitsOnStop:  commitsOnStop,
		CommitsAtWork:  h.Commits() && !commitsOnStop,
		UntilCommit:    s.run.Watch.UntilCommit(),
		LongestSilence: s.last.longestSilence,
		Inputs:         s.feeder.total,
		CallsFeed:      s.callers.fed.Load(),
		CallTime:       s.driver.callTime(),
		Unread:         unread,
		Leftovers:      s.results.before,
	}
}

// remains collects what may explain why a run without faults is of no use. err is that of its observation.
func (s *supervisor) remains(o *run.Observation, err error) remains {
	r := remains{
		err: err, onlyWaited: s.last.onlyWaited, uncommitted: s.last.uncommitted, unwritten: s.feeder.unwritten(),
		failedCall: s.driver.lastFailure(), callsConnect: s.callers.haveConnected(),
		restless: s.last.restless, holdsBack: s.feeder.holdsBack() || s.driver.OnlyLastLeft(),
	}
	if r.unwritten != "" {
		r.atMarker = s.positions.topicWithMarker(o.Trace.Reads)
	}
	return r
}
