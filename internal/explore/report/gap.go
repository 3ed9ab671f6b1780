package report

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// Gap is something that a test has not tested, and that the user can change.
type Gap struct {
	// What and Why complete "Not tested: the ..., because ...". Remedy has whole sentences.
	What, Why, Remedy string
}

func (g Gap) String() string {
	return Printable(fmt.Sprintf("Not tested: the %s, because %s. %s", g.What, g.Why, g.Remedy))
}

// AddGaps adds a line for each gap, or a finding if the user wants it to fail.
func (r *Report) AddGaps(gaps []Gap, rules judge.Rules) {
	wantsNone := slices.Contains(rules.FailOn, judge.Untested) && !slices.Contains(rules.Accepted, string(judge.Untested))
	for _, gap := range gaps {
		if !wantsNone {
			r.Untested = append(r.Untested, gap.String())
			continue
		}
		r.Findings = append(r.Findings, Finding{
			Kind: judge.Untested, Causes: []judge.Cause{}, Fails: true, Title: gap.String(), Runs: []string{}, Site: rules.Site,
		})
	}
}
