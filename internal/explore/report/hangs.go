package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// avoidance is what the advice for a known defect is made of, besides the names of its runs.
type avoidance struct {
	// site is that of the test. otherwise is the advice for a hang that is the program's own.
	site, otherwise string
}

// explainHang adds to a hang what was missing at the end of its run, the last exception, and how to avoid a known defect.
func (f *Finding) explainHang(verdict judge.Finding, r *Run, h *judge.History, rules judge.Rules) {
	end := r.Took
	if n := len(h.Events); n > 0 { // a saved run has no duration
		end = max(end, h.Events[n-1].At)
	}
	seenAtEnd := func(text string) {
		f.Seen = append(slices.Clip(f.Seen), fmt.Sprintf("%5.2fs  %s", end.Seconds(), text))
	}
	if h.Input.Uncommitted > 0 && h.Commits() {
		seenAtEnd(fmt.Sprintf("it had not committed %d of its %d input records", h.Input.Uncommitted, h.Input.Records))
	}
	if i := slices.IndexFunc(h.Calls, func(c judge.Call) bool { return !c.Accepted }); i >= 0 {
		seenAtEnd(fmt.Sprintf("it had not accepted call %d", i+1))
	}
	if verdict.MayHaveLost {
		seenAtEnd("output of accepted calls was still missing; it is lost unless the service has stored these calls")
	}
	if crash := LastCrash(r.Output); crash != "" {
		seenAtEnd(fmt.Sprintf("the last error in its output was: %.200s", crash))
	}
	if verdict.Mistake.Defect == "" {
		return
	}
	f.Why = "The client library has a defect, which minikafka's docs/evidence/FOUND.md describes"
	f.avoidance = &avoidance{site: rules.Site, otherwise: f.Fix}
	f.adviseSkip()
}

// adviseSkip says how to avoid a known defect, and then names the accidents of all runs in which it has shown.
func (f *Finding) adviseSkip() {
	if f.avoidance == nil {
		return
	}
	var accidents []string
	for _, run := range f.Runs {
		if name, _, _ := strings.Cut(run, "@"); !slices.Contains(accidents, name) {
			accidents = append(accidents, name)
		}
	}
	skip := "If you accept the defect, leave its runs out with the option " + callsite.Option(f.avoidance.site, "Skip", "--skip", accidents...) + "."
	f.Fix = advice.Do(f.mistake.Workaround(), f.avoidance.otherwise, skip).In("")
}
