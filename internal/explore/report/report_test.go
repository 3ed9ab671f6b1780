package report

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

func TestLossWithTwoPossibleCausesJoinsTheOneThatWasShown(t *testing.T) {
	t.Parallel()
	either := Finding{Cause: judge.NeverStored, mistake: judge.Mistake{Cause: judge.IgnoredError}, Runs: []string{"a"}}
	flush := Finding{Cause: judge.NoFlush, mistake: judge.Mistake{Cause: judge.NoFlush}, Runs: []string{"b"}}
	ignored := Finding{Cause: judge.IgnoredError, mistake: judge.Mistake{Cause: judge.IgnoredError}, Runs: []string{"c"}}
	for want, findings := range map[string][]Finding{
		"never-stored[a]":               {either},
		"no-flush[b a]":                 {either, flush},
		"ignored-error[c a]no-flush[b]": {either, flush, ignored},
	} {
		r := Report{Runs: []*Run{{Findings: findings}}}
		r.Conclude()
		got := ""
		for _, f := range r.Findings {
			got += fmt.Sprintf("%s%v", f.Cause, f.Runs)
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSummaryBeginsWithADeployAndHasFourMoreLines(t *testing.T) {
	t.Parallel()
	lost := func(story string, effect judge.Effect) *Run {
		run := &Run{Name: story, Story: story, Unjudged: []string{story}}
		f := judge.Finding{Kind: "missing", Causes: []judge.Cause{judge.EarlyAnswer}, Fails: true, Mistake: judge.Mistake{Cause: judge.EarlyAnswer}}
		run.SetVerdict(judge.Verdict{Findings: []judge.Finding{f}}, &judge.History{Accident: judge.Accident{Happened: true, Effect: effect}}, judge.Rules{}, "")
		return run
	}
	r := New()
	r.Runs = []*Run{lost("refusal", judge.RefusesWrite), lost("deploy", judge.Stops), lost("kill", judge.Kills)}
	r.Outputs = map[string]judge.Sort{"beats": judge.Noise, "status": judge.State}
	r.Note(Untried, "Left out: a run.")
	r.Conclude()
	if len(r.Findings) != 2 || fmt.Sprint(r.Findings[0].Runs, r.Findings[1].Runs) != "[deploy] [refusal kill]" {
		t.Errorf("the findings are %v", r.Findings)
	}
	r.Findings = nil
	lines := strings.FieldsFunc(r.String(), func(c rune) bool { return c == '\n' })
	if len(lines) != 4 || lines[3] != "Not judged in some runs: refusal." || !slices.Contains(r.Scope(), "Left out: a run.") {
		t.Errorf("the summary is %q, and the page has %q", lines, r.Scope())
	}
}

func TestMostlyWaited(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		seconds []time.Duration
		want    bool
	}{
		"outages":   {[]time.Duration{1, 4, 4}, true},
		"slow work": {[]time.Duration{10, 13, 13}, false},
		"a replay":  {[]time.Duration{4}, false},
		"no run":    {nil, false},
	} {
		r := New()
		for _, took := range c.seconds {
			r.Runs = append(r.Runs, &Run{Took: took * time.Second})
			r.Took += took * time.Second
		}
		if got := r.MostlyWaited(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestRunsWithFailedSendsAreCountedApart(t *testing.T) {
	t.Parallel()
	withError := func(name string, effect judge.Effect, v judge.Verdict) *Run {
		run := &Run{Name: name}
		run.SetVerdict(v, &judge.History{Accident: judge.Accident{Effect: effect}, FailedSends: 1, SendError: "no leader"}, judge.Rules{}, "")
		return run
	}
	fine := judge.Verdict{Outcome: judge.Fine}
	lost := judge.Verdict{Outcome: "lost", Findings: []judge.Finding{{Kind: "lost", Causes: []judge.Cause{judge.Audited}, Fails: true}}}
	r := New()
	r.Runs = []*Run{withError("refusal", judge.RefusesWrite, fine), withError("loss", judge.Kills, lost), withError("outage", judge.Kills, fine)}
	r.Conclude()
	for _, want := range []string{"1 run lost records, 1 had failed sends, 1 was fine", `In 1 run that passed, sends returned errors, so the test did not check their records. An example is outage: "no leader"`} {
		if !strings.Contains(r.String(), want) {
			t.Errorf("want %q in:\n%v", want, r)
		}
	}
}

func TestRepeatedWorkNamesItsTopicsOnce(t *testing.T) {
	t.Parallel()
	r := New()
	for _, topic := range []string{"receipts", "mails", "receipts"} {
		run := &Run{Name: "kill@" + topic}
		run.SetVerdict(judge.Verdict{Outcome: "redelivered", Repeated: []string{topic}}, &judge.History{}, judge.Rules{}, "")
		r.Runs = append(r.Runs, run)
	}
	r.Conclude()
	const want = "results twice to mails, receipts, as in kill@receipts"
	if !strings.Contains(r.Summary(), want) || strings.Contains(r.Details(), want) {
		t.Errorf("want %q only in the summary:\n%s\n%s", want, r.Summary(), r.Details())
	}
}

// The command prints the steps of such an error on lines of their own.
func TestErrStaysUndecided(t *testing.T) {
	t.Parallel()
	var r Report
	r.SetUndecided(judge.Undecided("the time was up"))
	if err := r.Err(); !errors.Is(err, judge.ErrUndecided) || err.Error() != r.Undecided {
		t.Errorf("got %v", err)
	}
}
