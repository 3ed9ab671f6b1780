package explore

import (
	"slices"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// This file lends the judge of a strict test to package producertest, which chooses its runs itself.

// StrictRules checks the options, and returns the rules of a strict test that has them.
func StrictRules(o Options) (judge.Rules, error) {
	o.Strict = true
	accepted := o.Accept
	o.Accept = slices.DeleteFunc(slices.Clone(accepted), func(kind string) bool { return kind == string(judge.Unrecovered) })
	if _, err := o.complete(scenario.Traits{}); err != nil {
		return judge.Rules{}, err
	}
	o.Accept = accepted
	o.FailOn = append(o.FailOn, judge.Unrecovered)
	return o.rules(scenario.Traits{}), nil
}

// BaselineOf returns the baseline that follows from one run without faults.
func BaselineOf(first run.Result, rules judge.Rules) *scenario.Baseline {
	return newBaseline(judge.Learn(first.History), rules, []run.Result{first})
}
