package explore_test

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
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

// The plan of four sends has 40 runs. Its first nine try each accident that a rule needs, and its 30th the last kind.
const (
	planned, firstTries = 40, 9
	runTime             = time.Second
)

// mistake is what a producer does wrong in a run with an accident.
type mistake string

const (
	noMistake mistake = "correct"
	loses     mistake = "losing"
	hangs     mistake = "hanging"
)

func strictOptions() explore.Options {
	return explore.Options{Strict: true, DeadlineName: "the timeout", Replay: func(name string) string { return name }}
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
			c.Accept("lost") // The verdict decides.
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
	// takes is the time of any other run, if that is not the runTime.
	takes time.Duration

	// names are those of the planned runs.
	names []string
}

func (c *trial) String() string {
	return fmt.Sprintf("a %s producer, with the deadline %s run %d", c.mistake, c.moment, c.nth)
}

func (c *trial) Run(ctx context.Context, spec run.Spec) (run.Result, error) {
	nth := 1 + slices.Index(c.names, spec.Name())
	result, takes := c.recorded[noMistake][spec.Name()], cmp.Or(c.takes, runTime)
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
	played := *result.Report
	played.Took = takes
	result.Report = &played
	return result, nil
}

func (c *trial) check(t *testing.T) {
	left := map[moment]time.Duration{before: -runTime / 2, inside: 10 * runTime, never: time.Hour}[c.moment]
	const withoutFaults = 2
	o := strictOptions()
	o.Deadline = time.Now().Add(time.Duration(withoutFaults+c.nth-1)*runTime + left)
	r, _ := explore.Explore(t.Context(), c, o)
	switch {
	case c.moment != never:
		if !isUndecided(r, "the time was up.*Raise the timeout") {
			t.Fatalf("%v: got %v, want no verdict:\n%v", c, r.Err(), r)
		}
	case r.Err() != nil || r.Fails() != (c.mistake != noMistake) || len(r.Caveats()) > 0:
		t.Fatalf("%v: got %v:\n%v", c, r.Err(), r)
	}
}

func isUndecided(r *report.Report, pattern string) bool {
	return r.Err() != nil && !r.Fails() && regexp.MustCompile("(?s)could not tell.*"+pattern).MatchString(r.Err().Error())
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
					c := trial{recorded: recorded, names: names, nth: nth, mistake: m, moment: at}
					c.check(t)
				}
			}
		}
	})
}

func TestLimitsOfAnExploration(t *testing.T) {
	t.Parallel()
	recorded := map[mistake]map[string]run.Result{noMistake: record(t, noMistake)}
	for name, c := range map[string]struct {
		takes  time.Duration
		change func(*explore.Options)
		// A test has a verdict unless undecided is a pattern for the reason. It then prints the caveat.
		undecided, caveat string
	}{
		"runs that just fit":                {change: func(o *explore.Options) { o.Deadline = time.Now().Add((2+planned)*runTime + time.Millisecond) }},
		"default budget that has each kind": {takes: 35 * time.Second, caveat: "Raise --budget, which is 20m0s"},
		"default budget that lacks a kind":  {takes: time.Minute, undecided: "each kind.*unnoticed-crash.*Raise --budget.*--skip"},
		"default budget and a skipped kind": {
			takes: time.Minute, change: func(o *explore.Options) { o.Skip = []string{"unnoticed-crash"} }, caveat: "Raise --budget",
		},
		"raised budget that lacks a kind": {takes: time.Minute, change: func(o *explore.Options) { o.Budget = 21 * time.Minute }, undecided: "each kind"},
		"sample by the budget":            {change: func(o *explore.Options) { o.Budget = 20 * runTime }, caveat: "Raise --budget, which is 20s"},
		"sample by the runs":              {change: func(o *explore.Options) { o.Runs = firstTries }, caveat: "Raise --runs, which is 9"},
		"sample that lacks a rule":        {change: func(o *explore.Options) { o.Runs = firstTries - 1 }, undecided: "must try each kind.*Raise --runs"},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := strictOptions()
			if c.change != nil {
				c.change(&o)
			}
			r, _ := explore.Explore(t.Context(), &trial{recorded: recorded, nth: -1, takes: c.takes}, o)
			caveats := strings.Join(r.Caveats(), "\n")
			passes := r.Err() == nil && !r.Fails() && strings.Contains(caveats, c.caveat) && (caveats == "") == (c.caveat == "")
			if (c.undecided == "" && !passes) || (c.undecided != "" && !isUndecided(r, c.undecided)) {
				t.Errorf("%s: got %v:\n%v", name, r.Err(), r)
			}
		})
	}
}
