package explore

import (
	"cmp"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// This file finds the topics of a test whose names differ between runs. The plan has their aliases.
//
// If a topic's name changes after the runs without faults, the test plans again. With only one plan, the replay line would
// have the old name, such as "bills-41". The replay could not know that "bills-42" is the same topic.

// learnAliases compares the names in the runs without faults, and in the runs that the user has chosen.
func (e *explorer) learnAliases(runs []run.Result, chosen []scenario.Scenario) {
	// The run that was set aside and the last one come first, because they leave a clock most time to advance.
	var others [][]string
	if e.firstRun != nil {
		others = append(others, e.firstRun.Topics)
	}
	for i := len(runs) - 1; i > 0; i-- {
		others = append(others, runs[i].Topics)
	}
	e.aliases = alias.Learn(e.rules.Ignores, runs[0].Topics, others...)
	for _, s := range chosen {
		e.aliases = e.aliases.With(s.Topic)
	}
}

// inFilter returns the runs that the Filter names.
func (e *explorer) inFilter() []scenario.Scenario {
	return e.withRealDots(scenario.InPattern(e.Filter))
}

// withRealDots corrects the chosen runs whose topic was read as an alias, but really has three dots in its name.
func (e *explorer) withRealDots(chosen []scenario.Scenario) []scenario.Scenario {
	return lists.Map(chosen, func(s scenario.Scenario) scenario.Scenario {
		if spelled := alias.InRun(s.Topic); e.baseline.Replicas[spelled] > 0 {
			s.Topic = spelled
		}
		return s
	})
}

// noteNames looks for a name that has changed since the runs without faults, as one with the time in seconds does.
func (e *explorer) noteNames(r *run.Result) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var changed bool
	e.aliases, changed = e.aliases.WithRenumbered(lists.Map(r.Topics, r.Names.Real)) // The run may have mistaken the new name for another topic.
	if changed {
		e.planIsStale.Store(true)
	}
}

// passedRuns returns the runs that the next plan need not repeat, by the scenarios that they have there. The others have missed
// their topic, or would be replayed by its old name.
func (e *explorer) passedRuns() map[scenario.Scenario]*report.Run {
	known := e.usual[0].Topics
	aliases := e.aliases.Match(lists.Map(known, e.usual[0].Names.Real))
	rename := func(topic string) string { return cmp.Or(aliases[topic], topic) }
	passed := map[scenario.Scenario]*report.Run{}
	for _, r := range e.report.Runs {
		hasNewName := slices.ContainsFunc(r.Topics, func(topic string) bool { return !slices.Contains(known, topic) })
		if r.Happened() && r.IsClean() && !hasNewName {
			r.Scenario.Topic = rename(r.Scenario.Topic)
			r.Topics = lists.Map(r.Topics, rename)
			passed[r.Scenario] = r
		}
	}
	return passed
}

// keepWitnessed adds the mistakes that brokers have seen under earlier plans, if the last plan has found none. A loss that
// depends on timing counts even if it does not recur.
func (e *explorer) keepWitnessed(stale []*report.Run) {
	if slices.ContainsFunc(e.report.Runs, (*report.Run).Fails) {
		return
	}
	for _, r := range stale {
		if witnessed := r.OnlyWitnessed(); witnessed.Fails() {
			for i := range witnessed.Findings {
				witnessed.Findings[i].Replay = e.Replay("") // The name of the run has a topic that does not return.
			}
			e.report.Runs = append(e.report.Runs, witnessed)
		} else if e.Strict { // Without calls of Sent, a topic that has a new name seems to have lost its records.
			e.noteUnconfirmed(r, "Give each topic the same name in each run.")
		}
	}
}

// withAliases returns copies of the runs without faults in which the topics have their aliases.
func (e *explorer) withAliases(runs []run.Result) []run.Result {
	runs = slices.Clone(runs)
	for i := range runs {
		r := &runs[i]
		r.Rename(e.aliases.Match(r.Topics), e.rules)
		// These two are copies of the trace, and still have the real names.
		r.Skipped = maps.Clone(r.Trace.Workload)
		r.Last = maps.Clone(r.Trace.Seen)
	}
	return runs
}
