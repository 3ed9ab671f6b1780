package explore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/server/audit"
)

// This file lends the judge of a strict test to package producertest, which chooses its runs itself.

// kindsInTraffic are the kinds of findings that a producer test has.
var kindsInTraffic = []audit.Kind{
	audit.Lost, audit.Duplicated, audit.Reordered, judge.Undelivered, judge.Unrecovered, judge.Hung, judge.Crashed, judge.Unsafe, judge.Untested,
}

// StrictRules checks the kinds that the options name, and returns the rules of a producer test that has them.
func StrictRules(o Options) (judge.Rules, error) {
	for _, kind := range o.Accept {
		if name, _, hasTopic := strings.Cut(kind, ":"); hasTopic {
			return judge.Rules{}, fmt.Errorf("the producer test has one topic, so it cannot accept %q: name only the kind %q", kind, name)
		}
	}
	for _, kind := range o.namedKinds() {
		// The other kinds of a strict test are harmless, and both tests may share their options.
		if !slices.Contains(kindsInTraffic, kind) && !slices.Contains(knownKinds(), kind) {
			return judge.Rules{}, unknownKind(kind, kindsInTraffic)
		}
	}
	if slices.Contains(o.Accept, string(judge.Crashed)) {
		return judge.Rules{}, fmt.Errorf("the finding %q cannot be accepted: correct the code, or skip the runs in which it crashes", judge.Crashed)
	}
	strict := Options{Strict: true, Site: o.Site}
	if _, err := strict.complete(scenario.Traits{}); err != nil {
		return judge.Rules{}, err
	}
	strict.Accept = o.Accept
	strict.FailOn = slices.Concat(strict.FailOn, o.FailOn, []audit.Kind{judge.Unrecovered})
	return strict.rules(scenario.Traits{}), nil
}

// BaselineOf returns the baseline that follows from one run without faults.
func BaselineOf(first run.Result, rules judge.Rules) *scenario.Baseline {
	return newBaseline(judge.Learn(first.History), rules, []run.Result{first})
}
