package bubble

import (
	"context"
	"runtime/debug"
	"runtime/pprof"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/base/goroutines"
)

func parse(trace string) goroutine { return goroutine{goroutines.Parse(trace)} }

// Each release of Go prints labels in its own way, so this test reads real stacks.
func TestStacksWithLabels(t *testing.T) {
	t.Setenv("GODEBUG", "tracebacklabels=1")
	check := func(t *testing.T, inBubble bool) {
		pprof.Do(t.Context(), pprof.Labels("job", "a, synctest bubble 7]:\n"), func(context.Context) {
			trace := string(debug.Stack())
			g := parse(trace)
			if g.State != "running" || (g.Bubble != 0) != inBubble || !g.waitsIn("debug.Stack") {
				t.Errorf("got the state %q, the bubble %d and the place %q from:\n%s", g.State, g.Bubble, g.place(), trace)
			}
		})
	}
	check(t, false)
	synctest.Test(t, func(t *testing.T) { check(t, true) })
}
