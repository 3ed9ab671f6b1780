package report

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// howToSettle names the options that decide about a difference in an output. That may be "" for all of them.
func howToSettle(output string, rules judge.Rules) string {
	if rules.Test {
		return "give each record an id that is the same in every run, such as order-1"
	}
	advice := "give each input record or call an id that appears in its output, such as order-1, or add --check 'COMMAND' that decides"
	if output == "" || output == judge.Results {
		return advice
	}
	return "if that topic does not matter, add --ignore-topic " + output + "; otherwise " + advice
}

// Varies returns the error for an output that cannot be compared.
func Varies(output string) error {
	return judge.Undecided("%s differs between runs without faults: if the program keeps state, reset it with --setup 'COMMAND'; "+
		"otherwise add --expect TOPIC=N or --check 'COMMAND'", output)
}

// CheckSensitivity fails if explore would not notice a missing record in any output that it compares. Call Describe first.
func (r *Report) CheckSensitivity(n *judge.Normal, rules judge.Rules) error {
	compared := slices.Sorted(maps.Keys(r.Noticed))
	noticesLoss := slices.ContainsFunc(compared, func(name string) bool { return r.Noticed[name].Missing })
	if noticesLoss || len(compared) == 0 || rules.Checked || len(rules.Expected) > 0 {
		return nil
	}
	if i := slices.IndexFunc(compared, n.Varies); i >= 0 {
		return Varies(compared[i])
	}
	return judge.Undecided("explore would not notice a missing record in %s: %s", strings.Join(compared, ", "), howToSettle("", rules))
}
