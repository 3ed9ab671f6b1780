package explore_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/server/audit"
)

// summingJob is a job without a process that adds up its input in one row. It takes two seconds, and its runs never overlap.
type summingJob struct {
	// losesFirst makes it lose its first record in an accident.
	losesFirst bool
	// awaitsAll makes it hang in a control run.
	awaitsAll bool
	// runs are those that it has had, in order.
	runs []run.Spec
}

func (*summingJob) Traits() scenario.Traits { return scenario.Traits{Command: true, Input: true} }

func (*summingJob) CheckBaseline(*scenario.Baseline, judge.Rules, []run.Result) error { return nil }

func (*summingJob) Doubt(*scenario.Baseline, judge.Rules, *report.Report) error { return nil }

func (j *summingJob) Run(_ context.Context, spec run.Spec) (run.Result, error) {
	j.runs = append(j.runs, spec)
	result := run.Result{Report: &report.Run{Name: spec.Name(), Scenario: spec.Scenario, Took: 2 * time.Second}}
	var change judge.Change
	switch {
	case spec.InputChange != nil && j.awaitsAll:
		result.Report.End = judge.TimedOut
		return result, nil
	case spec.InputChange != nil:
		change = *spec.InputChange
	case !spec.Faultless() && j.losesFirst:
		change.Withheld = []judge.Place{{Topic: "in"}}
	}
	result.History = sumOfInput(change)
	if !spec.Faultless() {
		result.Accident = judge.Accident{Name: spec.Name(), Happened: true, Effect: judge.Kills}
		result.Events = []judge.Event{{Kind: judge.Fetched, Topic: "in", End: 3}, {Kind: judge.Noted}}
		result.Report.SetVerdict(judge.Judge(&result.History, spec.Baseline.Normal, spec.Rules), &result.History, spec.Rules, "")
	}
	return result, nil
}

// sumOfInput returns the history of a run that has committed all its input, and has added it up with a change.
func sumOfInput(change judge.Change) judge.History {
	amounts := []int{110, 2300, 47000}
	var input, rows match.Recorder
	for offset, amount := range amounts {
		input.Add(match.Record{Value: fmt.Sprint("ann ", amount), Offset: int64(offset)})
	}
	placed := func(yield func(judge.Place, int) bool) {
		for offset, amount := range amounts {
			if !yield(judge.Place{Topic: "in", Offset: int64(offset)}, amount) {
				return
			}
		}
	}
	sum := 0
	for _, amount := range judge.Apply(change, placed) {
		sum += amount
	}
	rows.Add(match.Record{Value: fmt.Sprint("ann|", sum)})
	source := judge.Source{Records: input.Records(), Foreign: true, Fed: true, Passed: map[int32]int64{0: int64(len(amounts))}}
	return judge.History{
		Input:   judge.Input{Records: len(amounts), Foreign: len(amounts), Delivered: true},
		Sources: map[string]judge.Source{"in": source},
		Outputs: map[string]judge.Output{judge.Results: {Records: rows.Records()}},
	}
}

// replay explores the job with --only and a --timeout.
func (j *summingJob) replay(t *testing.T, timeout time.Duration) *report.Report {
	t.Helper()
	o := explore.Options{Only: []string{"kill-before-answer@OffsetCommit#1"}, Timeout: timeout, Replay: func(string) string { return "" }}
	r, err := explore.Explore(t.Context(), j, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (j *summingJob) controlRuns() []run.Spec {
	return slices.DeleteFunc(slices.Clone(j.runs), func(spec run.Spec) bool { return spec.InputChange == nil })
}

// racyJob has a finding only in its first run with an accident, which then does not take place.
type racyJob struct {
	summingJob
	kind      audit.Kind
	hasFailed bool
}

func (j *racyJob) Run(ctx context.Context, spec run.Spec) (run.Result, error) {
	result, err := j.summingJob.Run(ctx, spec)
	if !spec.Faultless() && !j.hasFailed {
		j.hasFailed = true
		result.Doubtful = true
		result.Report.Findings = []report.Finding{{Kind: j.kind, Fails: true}}
	}
	return result, err
}

func TestLossThatDoesNotRecurLeavesNoVerdict(t *testing.T) {
	t.Parallel()
	for kind, passes := range map[audit.Kind]bool{audit.Lost: false, judge.Hung: true} {
		o := explore.Options{Only: []string{"kill-before-answer@OffsetCommit#1"}, Replay: func(string) string { return "" }}
		r, err := explore.Explore(t.Context(), &racyJob{kind: kind}, o)
		if err != nil || r.Fails() || isUndecided(r, "not in its repetition") == passes || (r.Err() == nil) != passes {
			t.Errorf("%s: got %v and %v:\n%v", kind, err, r.Err(), r)
		}
	}
}

// The user's database keeps the rows of the last run.
func TestReplayEndsWithItsAccident(t *testing.T) {
	t.Parallel()
	job := &summingJob{}
	r := job.replay(t, 0)
	if r.Noticed[judge.Results].Withheld == "" {
		t.Errorf("no control run has confirmed the summary: %+v", r.Noticed)
	}
	if last := job.runs[len(job.runs)-1]; last.Faultless() {
		t.Errorf("the last run has no accident, and the change %v", last.InputChange)
	}
}

func TestControlRunOfJobHasShortLimit(t *testing.T) {
	t.Parallel()
	const short = 16 * time.Second // three times the first run, and ten seconds
	for timeout, want := range map[time.Duration]time.Duration{0: short, time.Hour: short, 5 * time.Second: 5 * time.Second} {
		job := &summingJob{awaitsAll: true}
		job.replay(t, timeout)
		controls := job.controlRuns()
		if len(controls) == 0 {
			t.Fatalf("with --timeout %v, there was no control run", timeout)
		}
		if controls[0].Limit != want {
			t.Errorf("with --timeout %v, the limit is %v, want %v", timeout, controls[0].Limit, want)
		}
	}
}

func TestNoControlRunFollowsOneThatHung(t *testing.T) {
	t.Parallel()
	ending := &summingJob{losesFirst: true}
	ending.replay(t, 0)
	if n := len(ending.controlRuns()); n < 2 {
		t.Fatalf("a job that ends has had %d control runs, want one for the summary and more for its loss", n)
	}

	hanging := &summingJob{losesFirst: true, awaitsAll: true}
	r := hanging.replay(t, 0)
	if n := len(hanging.controlRuns()); n != 1 {
		t.Errorf("a job that hangs has had %d control runs, want 1", n)
	}
	if want := "No control runs: the program was not done in time when its input was changed."; !slices.Contains(r.Notes, want) {
		t.Errorf("the notes are %q, want %q", r.Notes, want)
	}
}
