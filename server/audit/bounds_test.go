package audit

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/testkit/seed"
)

const unbounded = 1 << 28

// tinyBounds makes some of the bounds so small that a few batches reach them.
func tinyBounds(seed uint64) bounds {
	r := rand.New(rand.NewPCG(seed, 1))
	return bounds{
		recentBytes:  pick(r, 1, 4_000, 20_000),
		watchedBytes: pick(r, 0, 10_000, unbounded),
		keptBytes:    pick(r, 5_000, unbounded, unbounded),
		textBytes:    pick(r, 0, unbounded),
		ranges:       pick(r, 1, unbounded),
		producers:    pick(r, 1, unbounded),
	}
}

// verdicts counts the records of all findings but losses, by kind and client. It also returns those that are named.
func verdicts(r *Report) (counts map[string]int64, named map[string]bool) {
	counts, named = map[string]int64{}, map[string]bool{}
	for _, f := range r.Findings {
		if f.Kind == Lost {
			continue
		}
		what := fmt.Sprint(f.Kind, " in ", f.Topic)
		counts[what] += f.Count
		for _, record := range f.All {
			named[what+": "+record.Value] = true
		}
	}
	return counts, named
}

// difference says how the report of a small ledger is wrong, or returns "".
func difference(small, large *Report, gone int64) string {
	admitted := len(small.Unjudged) > 0
	smallCounts, smallNamed := verdicts(small)
	largeCounts, largeNamed := verdicts(large)
	for record := range smallNamed {
		if !largeNamed[record] {
			return "it invents " + record
		}
	}
	for what, n := range smallCounts {
		if n > largeCounts[what] {
			return "it counts too many " + what
		}
	}
	for what, n := range largeCounts {
		noted := strings.HasPrefix(what, string(Reordered)) && slices.Contains(small.Limits, oldOrder)
		if n > smallCounts[what] && !admitted && !noted {
			return "it silently counts too few " + what
		}
	}
	// A lost offset counts unless its record is known to have another copy.
	switch lost := small.Count(Lost); {
	case lost < large.Count(Lost):
		return "it misses a loss"
	case lost > large.Count(Lost) && (!admitted || lost > gone):
		return "it invents a loss"
	case small.Acknowledged != large.Acknowledged && !admitted:
		return "it counts other acknowledgements"
	}
	return ""
}

// A ledger with tiny bounds reports nothing that one without bounds does not, and misses no loss. If it reports less, it says so.
func TestTinyBounds(t *testing.T) {
	t.Parallel()
	const historiesPerSeed = 40
	for _, s := range seed.Several(t, 1) {
		t.Run(fmt.Sprint("MINIKAFKA_SEED=", s), func(t *testing.T) {
			t.Parallel()
			judgedWhole := 0
			for i := range uint64(historiesPerSeed) {
				n := s*historiesPerSeed + i
				small, _ := reportOfHistory(t, n, tinyBounds(n))
				large, gone := reportOfHistory(t, n, bounds{unbounded, unbounded, unbounded, unbounded, unbounded, unbounded, unbounded})
				if wrong := difference(small, large, gone); wrong != "" {
					t.Errorf("history %d with %+v: %s\nsmall: %s %q\nlarge: %s", n, tinyBounds(n), wrong, named(small), small.Unjudged, named(large))
				}
				if len(small.Findings) > 0 && len(small.Unjudged) == 0 {
					judgedWhole++
				}
			}
			if judgedWhole == 0 {
				t.Error("the small ledger has judged no history with findings whole")
			}
		})
	}
}

func reportOfHistory(t *testing.T, seed uint64, limits bounds) (r *Report, gone int64) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		h := runHistory(seed, limits)
		r = h.ledger.Report(h)
		gone = h.goneOffsets() + h.dropped
	})
	return r, gone
}
