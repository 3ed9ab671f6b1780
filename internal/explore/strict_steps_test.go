package explore

import (
	"context"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
)

func TestPointsComeFromTheRunWithMostRequests(t *testing.T) {
	t.Parallel()
	orders, bills := accident.Target{Topic: "orders"}, accident.Target{Topic: "bills"}
	e := explored("bills", "orders")
	requestsIn([][]int{{1}}, 0)(e)
	e.usual[1].Trace.Batches[bills] = e.usual[1].Trace.Batches[bills][:1]
	e.useMostRequests()
	if got := e.baseline.Batches; len(got[orders]) != 2 || len(got[bills]) != 2 {
		t.Errorf("got %v, want two requests for each topic", got)
	}
}

// repetition is a program whose runs all have the same report.
type repetition struct {
	Program
	report *report.Run
}

func (p repetition) Run(context.Context, run.Spec) (run.Result, error) {
	return run.Result{Report: p.report}, nil
}

func TestCompletionOfAStrictRun(t *testing.T) {
	t.Parallel()
	passes := func(name string) *report.Run { return &report.Run{Name: name} }
	fails := func(name string) *report.Run {
		return &report.Run{Name: name, Findings: []report.Finding{{Fails: true}}}
	}
	doubtful := &report.Run{Name: "first", Doubt: judge.Undecided("an earlier doubt")}
	for name, c := range map[string]struct {
		// second is the report of a repetition with a short outage.
		first, second  *report.Run
		gaveUp, unread bool
		want, doubt    string
	}{
		"left out":                 {gaveUp: true},
		"fine":                     {first: passes("first"), second: fails("second"), want: "first"},
		"unread records":           {first: passes("first"), unread: true, want: "first", doubt: "orders"},
		"unread beside a finding":  {first: fails("first"), unread: true, want: "first"},
		"earlier doubt":            {first: doubtful, second: fails("second"), gaveUp: true, want: "first", doubt: "earlier"},
		"gave up, and then fails":  {first: passes("first"), second: fails("second"), gaveUp: true, want: "second"},
		"gave up, and then passes": {first: passes("first"), second: passes("second"), gaveUp: true, want: "first"},
		"gave up, and no repeat":   {first: passes("first"), gaveUp: true, want: "first"},
	} {
		e := explored("orders")
		e.rules.Accepted = []string{string(judge.Undelivered)}
		e.program = repetition{report: c.second}
		sendsIn(func(s *judge.Sends) { s.Unread = c.unread }, 1)(e)
		result := e.usual[1]
		result.Report = c.first
		if c.gaveUp {
			result.FailedSends = 1
		}
		result, err := e.completeStrictly(t.Context(), run.Spec{}, result)
		var got report.Run
		if result.Report != nil {
			got = *result.Report
		}
		if err != nil || got.Name != c.want || !isUndecided(got.Doubt, c.doubt) {
			t.Errorf("%s: got the run %q with the doubt %v, and %v; want %q with %q", name, got.Name, got.Doubt, err, c.want, c.doubt)
		}
	}
}

func TestFirstRunUsesNoBudget(t *testing.T) {
	t.Parallel()
	fine := &report.Run{}
	e := explorer{Options: Options{Budget: time.Hour, Replay: func(string) string { return "" }}, program: repetition{report: fine}}
	ended := time.Now()
	if _, err := e.replaceFirstRun(t.Context(), run.Result{Report: fine}); err != nil || e.budgetEnd.Sub(ended) < e.Budget {
		t.Errorf("the budget ends %v after the first run, want %v: %v", e.budgetEnd.Sub(ended), e.Budget, err)
	}
}
