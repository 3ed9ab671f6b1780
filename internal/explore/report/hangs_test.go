package report

import (
	"regexp"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

func TestHangLeadsWithItsCause(t *testing.T) {
	t.Parallel()
	hung := func(name, defect, output string) *Run {
		run := &Run{Name: name, Ending: Ending{How: "was not done", Output: output}}
		f := judge.Finding{Kind: judge.Hung, Causes: []judge.Cause{judge.Stuck}, Fails: true, MayHaveLost: defect == "", Mistake: judge.Mistake{Defect: defect}, Why: "it waits", Fix: "exit"}
		run.SetVerdict(judge.Verdict{Findings: []judge.Finding{f}}, &judge.History{}, judge.Rules{}, "")
		return run
	}
	r := Report{Runs: []*Run{
		hung("leader-moves@OffsetFetch#1", "librdkafka never starts to read", ""),
		hung("deploy@work", "", "panic: a worker has died\n"),
		hung("no-leader@OffsetFetch#1", "librdkafka never starts to read", ""),
		hung("no-leader@OffsetFetch#2", "librdkafka never starts to read", ""),
	}}
	r.Conclude()
	for i, want := range []string{
		`^Hung: this fits the known defect "librdkafka never starts to read".*why +The client library has a defect.*create a new one\.\s+exit\s.*--skip=leader-moves,no-leader\.$`,
		`^Hung: the program was not done.*0\.00s  output of accepted calls was still missing.*was: panic: a worker has died\s+why +it waits\s+fix +exit$`,
	} {
		if got := r.Findings[i].String(); !regexp.MustCompile("(?s)" + want).MatchString(got) {
			t.Errorf("want %s in:\n%s", want, got)
		}
	}
}
