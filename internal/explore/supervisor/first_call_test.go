package supervisor

import (
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
)

func TestFirstCallHasSurplus(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		attempts int   // at the first call
		records  []int // of each call
		want     bool
	}{
		"one more record":       {2, []int{2, 1, 1}, true},
		"a part of the call":    {2, []int{3, 2, 2}, true},
		"a single attempt":      {1, []int{2, 1, 1}, false},
		"no more records":       {2, []int{2, 2, 2}, false},
		"another has as many":   {2, []int{2, 1, 2}, false},
		"only the start writes": {2, []int{2, 0, 0}, false},
		"a single call":         {2, []int{2}, false},
	} {
		calls := make([]judge.Call, len(c.records))
		calls[0].Attempts = c.attempts
		for i, count := range c.records {
			var caused match.Recorder
			for range count {
				caused.Add(match.Record{})
			}
			if count > 0 {
				calls[i].Caused = map[string]match.Records{"out": caused.Records()}
			}
		}
		if got := firstCallHasSurplus(calls); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
