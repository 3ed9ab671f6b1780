package backstage

import (
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

func TestOnlyWhatWasSeenIsLeftOut(t *testing.T) {
	t.Parallel()
	lost := func(second, count int64, values ...string) *audit.Report {
		f := audit.Finding{Kind: audit.Lost, Topic: "orders", Count: count, Time: time.Unix(second, 0)}
		for _, value := range values {
			f.All = append(f.All, audit.Record{Value: value})
		}
		return &audit.Report{Findings: []audit.Finding{f}}
	}
	both := func(a, b *audit.Report) *audit.Report {
		return &audit.Report{Findings: append(a.Findings, b.Findings...)}
	}
	for name, row := range map[string]struct {
		seen, now *audit.Report
		left      int64
	}{
		"the same":                  {lost(1, 1, "a"), lost(1, 1, "a"), 0},
		"another cause":             {lost(1, 1, "a"), lost(2, 1, "a"), 0},
		"one more":                  {lost(1, 1, "a"), lost(1, 2, "a", "b"), 1},
		"an equal one more":         {lost(1, 1, "a"), lost(1, 2, "a", "a"), 1},
		"an unknown one more":       {lost(1, 1, "a"), lost(1, 2, "a"), 1},
		"another one instead":       {lost(1, 1, "a"), lost(1, 1, "b"), 1},
		"forgotten contents":        {lost(1, 2, "a", "b"), lost(1, 2, "b"), 0},
		"unknown ones of its own":   {lost(1, 2), lost(2, 2), 2},
		"forgotten ones, and a new": {lost(1, 2, "a", "b"), lost(1, 3, "c"), 1},
		"forgotten, and an equal":   {lost(1, 1, "a"), both(lost(1, 1), lost(2, 1, "a")), 1},
		"an equal, and forgotten":   {lost(1, 1, "a"), both(lost(2, 1, "a"), lost(1, 1)), 1},
		"an unknown one in front":   {lost(1, 1, "a"), both(lost(1, 1), lost(1, 1, "a")), 1},
		"two, and one forgotten":    {both(lost(1, 1, "a"), lost(2, 1, "b")), both(lost(1, 1), lost(2, 1, "b")), 0},
	} {
		twice := seenIn(row.seen).with(seenIn(row.seen))
		if got := twice.removeFrom(row.now).Count(audit.Lost); got != row.left {
			t.Errorf("%s: %d records are left, want %d", name, got, row.left)
		}
	}
}
