package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// howToSettle returns sentences with the options that decide about a doubt. Its output may be "" for all of them.
// The first sentence continues an error, so it begins in lower case, and the last has no full stop.
func howToSettle(d judge.Doubt, rules judge.Rules) string {
	switch {
	case rules.Test && d.State:
		return "explore the consumer as a program, with minikafka explore and --input, so that control runs can explain this"
	case rules.Test && d.Output == "":
		return sameIDs
	case rules.Test:
		return sameIDs + ". If that topic does not matter, add the option " + rules.HowToIgnore(d.Output)
	}
	advice := "add a --check 'COMMAND' that tests the result"
	switch {
	case !d.State:
		advice = "give each input record or call an id that appears in its output, such as order-1. If you cannot, " + advice
	case d.NoControls:
		advice = "give the program its records with --input, so that control runs can explain this. If you cannot, " + advice
	}
	const mayBeWrong = "work may have been lost or applied twice, so "
	switch {
	case d.Output == judge.Results && d.Column != "":
		return mayBeWrong + advice + ". Leave " + d.Column + " out of --results only if it may differ after an accident, as an automatic id does"
	case d.Output == judge.Results && d.State:
		return mayBeWrong + advice + ". Leave that row out of --results only if it may differ after an accident"
	case d.Output == "" || d.Output == judge.Results:
		return advice
	}
	return "if that topic does not matter, add --ignore-topic " + d.Output + ". Otherwise, " + advice
}

const sameIDs = "give each record an id that is the same in every run, such as order-1"

// Varies returns the error for an output that cannot be compared.
func Varies(output string) error {
	return judge.Undecided("%s differs between runs without faults: if the program keeps state, reset it with --setup 'COMMAND'; "+
		"otherwise add --expect TOPIC=N or --check 'COMMAND'", output)
}

// CheckSensitivity fails if explore would not notice a missing record in any output that it compares. Call Describe first.
func (r *Report) CheckSensitivity(n *judge.Normal, rules judge.Rules) error {
	compared := slices.Sorted(maps.Keys(r.Noticed))
	noticesLoss := slices.ContainsFunc(compared, func(name string) bool { return r.Noticed[name].Missing })
	if noticesLoss || len(compared) == 0 || rules.Checked || len(rules.Expected)+len(n.Sent) > 0 {
		return nil
	}
	if i := slices.IndexFunc(compared, n.Varies); i >= 0 {
		return Varies(compared[i])
	}
	advice := howToSettle(judge.Doubt{}, rules)
	if r.Noticed[compared[0]].State {
		advice = "make it show a column that each input record changes, and that is the same in each run, or add a --check 'COMMAND' that tests the result"
	}
	return judge.Undecided("explore would not notice a missing record in %s: %s", strings.Join(compared, ", "), advice)
}

// WithRefusals adds to an error what the brokers have logged about the requests that they refused. It returns nil for nil.
func WithRefusals(err error, log string) error {
	if err == nil || log == "" {
		return err
	}
	return fmt.Errorf("%w\nThe brokers have refused requests:%s", err, Quote(log))
}
