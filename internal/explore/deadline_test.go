package explore_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
)

// This file puts a deadline before and inside each run of a strict test. That takes more than a thousand explorations, so
// each run is carried out only once, and its result is played back.

// The plan of four sends has 40 runs. Its first nine try each ordinary accident, and its 30th and last three are extras.
const (
	planned, firstTries, lastOrdinary = 40, 9, 37
	runTime                           = time.Second
)

func isExtra(nth int) bool { return nth == 30 || nth > lastOrdinary }

// mistake is what a producer does wrong in a run with an accident.
type mistake string

const (
	noMistake mistake = "correct"
	loses     mistake = "losing"
	hangs     mistake = "hanging"
)

func strictOptions() explore.Options {
	return explore.Options{Strict: true, Virtual: true, Replay: func(name string) string { return name }}
}

// recorder keeps the results of a test by the names of its runs.
type recorder struct {
	explore.Test
	results map[string]run.Result
}

func (r recorder) Run(ctx context.Context, spec run.Spec) (run.Result, error) {
	result, err := r.Test.Run(ctx, spec)
	r.results[spec.Name()] = result
	return result, err
}

// record returns the results of a test of four sends, which makes a mistake in each run with an accident.
func record(t *testing.T, m mistake) map[string]run.Result {
	results := map[string]run.Result{}
	synctest.Test(t, func(t *testing.T) {
		test := func(ctx context.Context, r *explore.TestRun) error {
			c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minISR("2"))
			defer c.Close()
			err := r.Begin(c.Unchecked())
			client := producer(t, c)
			defer client.Close()
			for _, id := range []string{"order-0", "order-1", "order-2", "order-3"} {
				c.Sent("orders", id, client.ProduceSync(ctx, kgo.StringRecord(id)).FirstErr())
			}
			if m == loses && !r.Faultless() {
				c.Sent("orders", "order-4", nil)
			}
			r.End(explore.TestEnd{Hung: m == hangs && !r.Faultless()})
			return err
		}
		if r, err := explore.Explore(t.Context(), recorder{test, results}, strictOptions()); err != nil || len(r.Runs) != planned {
			t.Fatalf("got %v, want %d runs:\n%v", err, planned, r)
		}
	})
	return results
}

// moment is when the time runs out, relative to a run.
type moment string

const (
	before moment = "before"
	inside moment = "inside"
	never  moment = "long after"
)

// trial is a test whose nth run with an accident has the mistake, and meets the deadline.
type trial struct {
	explore.Test // for the methods other than Run
	recorded     map[mistake]map[string]run.Result

	nth     int
	mistake mistake
	moment  moment
	// hasRunner is set for a test in another language, and wantsNoGaps if it fails on "untested".
	hasRunner, wantsNoGaps bool

	// names are those of the planned runs, and ended the numbers of those that have come to their end.
	names []string
	ended []int
}

func (c *trial) String() string {
	return fmt.Sprintf("a %s producer, with the deadline %s run %d (runner: %v, untested: %v)", c.mistake, c.moment, c.nth, c.hasRunner, c.wantsNoGaps)
}

func (c *trial) Run(ctx context.Context, spec run.Spec) (run.Result, error) {
	nth := 1 + slices.Index(c.names, spec.Name())
	result, takes := c.recorded[noMistake][spec.Name()], runTime
	if nth == c.nth {
		result = c.recorded[c.mistake][spec.Name()]
		switch {
		case c.mistake == hangs:
			takes = spec.Limit
		case c.moment == inside:
			takes = 30 * runTime
		}
	}
	select {
	case <-time.After(takes):
	case <-ctx.Done():
		return run.Result{}, nil
	}
	c.ended = append(c.ended, nth)
	played := *result.Report
	played.Took = takes
	result.Report = &played
	return result, nil
}

// explore returns the report, and whether the test fails.
func (c *trial) explore(ctx context.Context) (*report.Report, bool) {
	left := map[moment]time.Duration{before: runTime / 2, inside: 10 * runTime, never: time.Hour}[c.moment]
	const withoutFaults = 2
	deadline := time.Now().Add(time.Duration(withoutFaults+c.nth-1)*runTime + left)
	o := strictOptions()
	if c.wantsNoGaps {
		o.FailOn = noGaps.FailOn
	}
	if c.hasRunner {
		o.RunnerDeadline = deadline
		o.ExtrasDeadline = deadline.Add(-runTime / 4)
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		defer time.AfterFunc(time.Until(deadline), cancel).Stop() // The runner ends the test.
	} else {
		o.Deadline = deadline
	}
	r, err := explore.Explore(ctx, c, o)
	return r, err != nil || r.Err() != nil || r.Fails() || r.Interrupted
}

// leftOut counts the ordinary runs and the extras that have not come to their end.
func (c *trial) leftOut() (ordinary, extras int) {
	for nth := 1; nth <= planned; nth++ {
		switch {
		case slices.Contains(c.ended, nth):
		case isExtra(nth):
			extras++
		default:
			ordinary++
		}
	}
	return ordinary, extras
}

// mustFail is the rule of docs/reference/TESTS.md.
func (c *trial) mustFail() bool {
	switch {
	case c.moment == never:
		return c.mistake != noMistake
	case c.moment == before && c.nth <= firstTries, c.moment == inside && !isExtra(c.nth):
		return true
	}
	return c.wantsNoGaps && c.nth <= lastOrdinary
}

func (c *trial) check(t *testing.T) {
	r, fails := c.explore(t.Context())
	if fails != c.mustFail() {
		t.Fatalf("%v: the test fails: %v\n%v", c, fails, r)
	}
	lines := r.Caveats() // Every runner shows these, even for a pass.
	switch {
	case !fails:
	case c.moment == before && c.nth > firstTries:
		lines = lists.Map(r.Findings, func(f report.Finding) string { return f.Title })
	default:
		return
	}
	limit := map[bool]string{false: "Raise the -timeout of go test.", true: "Raise the test's timeout."}[c.hasRunner]
	count := func(text string) int {
		return len(lists.Filter(lines, func(line string) bool { return strings.Contains(line, text) && strings.HasSuffix(line, limit) }))
	}
	ordinary, extras := c.leftOut()
	if count(fmt.Sprintf("the accidents of %d of the 40 planned runs", ordinary)) != min(1, ordinary) {
		t.Errorf("%v: %d ordinary runs were left out, but the lines are %q", c, ordinary, lines)
	}
	if !fails && count("accident unnoticed-crash")+count(fmt.Sprint("extra accidents of ", extras)) != min(1, extras) {
		t.Errorf("%v: %d extras were left out, but the lines are %q", c, extras, lines)
	}
	if c.moment == never && len(lines) > 0 {
		t.Errorf("%v: got the lines %q", c, lines)
	}
}

func TestDeadlineAtEachRun(t *testing.T) {
	t.Parallel()
	recorded := map[mistake]map[string]run.Result{noMistake: record(t, noMistake), loses: record(t, loses), hangs: record(t, hangs)}
	synctest.Test(t, func(t *testing.T) {
		unlimited := trial{recorded: recorded, nth: -1}
		r, err := explore.Explore(t.Context(), &unlimited, strictOptions())
		if err != nil {
			t.Fatal(err)
		}
		names := lists.Map(r.Runs, func(r *report.Run) string { return r.Name })
		for nth := 1; nth <= planned; nth++ {
			for _, m := range []mistake{noMistake, loses, hangs} {
				for _, at := range []moment{before, inside, never} {
					for mode := range 4 {
						c := trial{recorded: recorded, names: names, nth: nth, mistake: m, moment: at, hasRunner: mode >= 2, wantsNoGaps: mode%2 == 1}
						c.check(t)
					}
				}
			}
		}
	})
}

// A test with little time to spare must not fail for runs that would have fitted.
func TestRunsThatJustFitTheRunner(t *testing.T) {
	t.Parallel()
	recorded := map[mistake]map[string]run.Result{noMistake: record(t, noMistake)}
	synctest.Test(t, func(t *testing.T) {
		const withoutExtras = 2 + lastOrdinary - 1
		o := strictOptions()
		o.FailOn = noGaps.FailOn
		o.ExtrasDeadline = time.Now()
		o.RunnerDeadline = time.Now().Add(withoutExtras * runTime)
		r, err := explore.Explore(t.Context(), &trial{recorded: recorded, nth: -1}, o)
		if err != nil || r.Err() != nil || r.Fails() || len(r.Runs) != lastOrdinary-1 {
			t.Errorf("got %v, want a pass with all ordinary runs:\n%v", err, r)
		}
	})
}

func TestBudgetThatFitsTheRunnerNeverFails(t *testing.T) {
	t.Parallel()
	recorded := map[mistake]map[string]run.Result{noMistake: record(t, noMistake)}
	synctest.Test(t, func(t *testing.T) {
		o := strictOptions()
		o.FailOn = noGaps.FailOn
		o.Budget = 33 * runTime
		o.RunnerDeadline = time.Now().Add(o.Budget + 2*runTime)
		o.ExtrasDeadline = time.Now()
		r, err := explore.Explore(t.Context(), &trial{recorded: recorded, nth: -1}, o)
		if err != nil || r.Err() != nil || r.Fails() || !strings.Contains(strings.Join(r.Caveats(), "\n"), "Raise the budget of 33s.") {
			t.Errorf("got %v, want a pass with a line about the budget:\n%v", err, r)
		}
	})
}

func TestSpentBudgetIsAGapThatNeverFails(t *testing.T) {
	t.Parallel()
	recorded := map[mistake]map[string]run.Result{noMistake: record(t, noMistake)}
	synctest.Test(t, func(t *testing.T) {
		o := strictOptions()
		o.FailOn = noGaps.FailOn
		o.Budget = 31 * runTime
		r, err := explore.Explore(t.Context(), &trial{recorded: recorded, nth: -1}, o)
		const want = "Not tested: the accidents of 7 of the 40 planned runs, because the time was up. Raise the budget of 31s."
		if err != nil || r.Err() != nil || r.Fails() || !slices.Contains(r.Caveats(), want) {
			t.Errorf("got %v, want a pass with a line about the budget:\n%v", err, r)
		}
	})
}
