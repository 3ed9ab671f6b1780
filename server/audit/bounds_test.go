package audit

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/testkit/seed"
)

const unbounded = 1 << 28

// tinyBounds makes some of the bounds so small that a few batches reach them.
func tinyBounds(seed uint64) bounds {
	r := rand.New(rand.NewPCG(seed, 1))
	return bounds{
		recentBytes:   pick(r, 1, 4_000, 20_000),
		watchedBytes:  pick(r, 0, 10_000, unbounded),
		keptBytes:     pick(r, 5_000, unbounded, unbounded),
		textBytes:     pick(r, 0, unbounded),
		ranges:        pick(r, 1, unbounded),
		producers:     pick(r, 1, unbounded),
		transactional: pick(r, 1, unbounded),
	}
}

// wrongLosses is stricter than [difference], because a history knows how many offsets are gone.
func wrongLosses(small, large *Report, gone int64) string {
	switch lost := small.Count(Lost); {
	case lost < large.Count(Lost):
		return "misses a loss"
	case lost > large.Count(Lost) && lost > gone:
		return "invents a loss"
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
				large, gone := reportOfHistory(t, n, bounds{unbounded, unbounded, unbounded, unbounded, unbounded, unbounded, unbounded, unbounded})
				if wrong := cmp.Or(difference(small, large), wrongLosses(small, large, gone)); wrong != "" {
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
