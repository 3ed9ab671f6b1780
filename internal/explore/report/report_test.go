package report

import (
	"fmt"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

func TestLossWithTwoPossibleCausesJoinsTheOneThatWasShown(t *testing.T) {
	t.Parallel()
	either := Finding{Cause: judge.NeverStored, mistake: "error", Runs: []string{"a"}}
	flush := Finding{Cause: judge.NoFlush, mistake: "flush", Runs: []string{"b"}}
	ignored := Finding{Cause: judge.IgnoredError, mistake: "error", Runs: []string{"c"}}
	for want, findings := range map[string][]Finding{
		"never-stored[a]":               {either},
		"no-flush[b a]":                 {either, flush},
		"ignored-error[c a]no-flush[b]": {either, flush, ignored},
	} {
		r := Report{Runs: []*Run{{Findings: findings}}}
		r.Conclude()
		got := ""
		for _, f := range r.Findings {
			got += fmt.Sprintf("%s%v", f.Cause, f.Runs)
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
