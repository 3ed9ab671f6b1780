//go:build unix

package generated

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestVerdictsAgreeWithTheBooks(t *testing.T) {
	t.Parallel()
	seed.SkipUnlessGiven(t)
	seeds := seed.Several(t, sample)
	if 1 < len(seeds) && len(seeds) < longSearch { // an outbox can take the whole time limit
		seeds = slices.DeleteFunc(seeds, func(n uint64) bool { return choose(n).shape == outbox })
	}
	total := trySeeds(t, seeds, trySeed)
	const sampleOfCI = 36
	if len(seeds) >= sampleOfCI && total.showsTooFew() {
		t.Error("too few accidents have shown their mistake")
	}
	if len(seeds) >= longSearch && total.undecided*20 > len(seeds) {
		t.Error("more than one seed in twenty could not tell")
	}
}

func trySeed(t *testing.T, n uint64) trial {
	s := choose(n)
	t.Logf("MINIKAFKA_SEED=%d: %v, in %v", n, s, s.runs)
	truths := map[string]truth{}
	command := s.command()
	command.WithCluster = func(ctx context.Context, r *supervisor.Run) (err error) {
		truths[r.Name()], err = carryOut(ctx, r, s, s.truthOf, fmt.Sprint(seedEnv, "=", n))
		return err
	}
	report, err := explore.Explore(t.Context(), command, s.options(t, n))
	if err != nil && !errors.Is(err, judge.ErrUndecided) {
		t.Fatal(err)
	}
	showing := false
	for _, run := range report.Runs {
		shows := s.mistake != none && run.Name == s.runs[0] && truths[run.Name][s.outcome]
		showing = showing || shows
		if wrong := s.disagreement(run, truths[run.Name], shows); wrong != "" {
			t.Errorf("%s: %s; the books say %v\n%s\n%s", run.Name, wrong, truths[run.Name], run.Verdict(), run.Output)
		}
	}
	return trial{undecided: report.Undecided, planted: s.mistake != none, shows: showing}
}

// disagreement returns how a verdict is wrong, or "". shows is set if the run has met the planted mistake.
func (s switches) disagreement(run *report.Run, books truth, shows bool) string {
	switch {
	case !run.Happened() || books[judge.Unfinished]:
		return ""
	case run.Outcome == judge.Unclear && s.mayBeUnclear():
		return ""
	case run.Outcome == judge.Unclear:
		return "the judge could not tell, although markers or control runs show what has happened"
	}
	found := s.causesByOutcome(run, books)
	for _, outcome := range []judge.Outcome{"lost", "duplicated", "redelivered", "reordered", "hung", "skipped"} {
		_, reported := found[outcome]
		switch {
		case books[outcome] && !reported:
			return "no finding says " + string(outcome)
		case reported && !books[outcome]:
			return "a false alarm says " + string(outcome)
		}
	}
	const shortList = 3
	if causes := found[s.outcome]; shows && (!slices.Contains(causes, s.cause) || len(causes) > shortList) {
		return fmt.Sprintf("the causes are %v instead of %s", causes, s.cause)
	}
	return ""
}

// causesByOutcome returns the findings of a run, without those that are true but not required.
func (s switches) causesByOutcome(run *report.Run, books truth) map[judge.Outcome][]judge.Cause {
	found := map[judge.Outcome][]judge.Cause{}
	for _, f := range run.Findings {
		outcome := judge.Outcome(judge.KnownAs(f.Kind))
		if f.Kind == judge.RedeliveredAfterStop {
			outcome = "redelivered"
		}
		found[outcome] = append(found[outcome], f.Causes...)
	}
	if s.shape == aggregate { // a total may be sent twice
		delete(found, "redelivered")
	}
	if books[lacksStep] && !books["lost"] && !s.compacted { // only compaction says that a later record replaces it
		delete(found, "lost")
	}
	return found
}

// command returns the program with its work.
func (s switches) command() *supervisor.Command {
	self := must(os.Executable())
	p := &supervisor.Command{Args: []string{self, "run"}, Quiet: 3 * time.Second, Job: s.shape == job, Service: s.shape != job}
	switch s.shape {
	case job:
	case service, outbox:
		p.Calls = orders
		p.Drive = process.Quote(self) + " call " + s.id(1)[:len(s.id(1))-1] + "$MINIKAFKA_CALL"
	default:
		p.Inputs = []supervisor.Input{{Topic: "in", Partitions: 1, Records: s.inputs}}
	}
	if s.shape == table || s.shape == stateful {
		p.Results = `cat "$` + dirEnv + `/rows"`
	}
	if s.mistake == refusesRepeat {
		p.Results = `cat "$` + dirEnv + `/stored"`
	}
	return p
}

// options make every repeat and every change of order a finding, so that the verdict has to be exact.
func (s switches) options(t *testing.T, n uint64) explore.Options {
	return explore.Options{
		Only: s.runs, Outage: 200 * time.Millisecond, Budget: time.Hour, Replay: func(string) string { return "" },
		FailOn: []audit.Kind{audit.Lost, audit.Duplicated, audit.Redelivered, audit.Reordered, audit.Skipped, judge.Hung},
		Save:   saveIn(t, fmt.Sprint(n)),
	}
}

func (s switches) inputs(yield func(cluster.Record) bool) {
	for order := 1; order <= orders; order++ {
		r := cluster.Record{Value: []byte(s.input(order)), Partition: fixtures.AnyPartition}
		if s.keyed {
			r.Key = []byte(customerOf(order))
		}
		if !yield(r) {
			return
		}
	}
}

func (s switches) start() (cluster.Cluster, error) {
	o := cluster.NewOptions()
	o.Engine = "minikafka"
	o.Brokers = 3
	o.Topics = []cluster.Topic{{Name: "out", Partitions: 1}}
	if s.compacted {
		o.Topics[0].Configs = map[string]string{"cleanup.policy": "compact"}
	}
	switch s.shape {
	case retry:
		o.Topics = append(o.Topics, cluster.Topic{Name: "retries", Partitions: 1})
	case join:
		o.Topics = append(o.Topics, cluster.Topic{Name: "customers", Partitions: 1})
	}
	explore.Tune(&o)
	c, err := minikafka.New(func(options *cluster.Options) { *options = o })
	if err != nil || s.shape != join {
		return c, err
	}
	for _, name := range customers {
		if _, err := c.Produce("customers", 0, cluster.Record{Key: []byte(name), Value: []byte(cities[name])}); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	return c, nil
}
