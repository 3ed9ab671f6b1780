package engine

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// found returns a finding of some records from one origin, which names some of them.
func found(kind audit.Kind, from, count int64, values ...string) audit.Finding {
	f := audit.Finding{Kind: kind, Topic: "orders", Count: count, Basis: basis.Finding{Origins: basis.Origins{{Number: from}: count}}}
	for _, value := range values {
		f.All = append(f.All, audit.Record{Value: value})
	}
	return f
}

func reportOf(findings ...audit.Finding) *audit.Report {
	r := &audit.Report{Findings: findings}
	for _, f := range findings {
		r.Basis.Origins = r.Basis.Origins.Add(f.Basis.Origins)
	}
	return r
}

func TestOnlyWhatWasSeenIsLeftOut(t *testing.T) {
	t.Parallel()
	lost := func(from, count int64, values ...string) *audit.Report {
		return reportOf(found(audit.Lost, from, count, values...))
	}
	joined := found(audit.Lost, 1, 1, "a", "b")
	joined.Count = 2
	joined.Basis.Origins[basis.Origin{Number: 2}] = 1
	missing := audit.Finding{Kind: audit.Missing, Topic: "orders", Count: 1}
	for name, row := range map[string]struct {
		seen, now *audit.Report
		left      int64
		named     string
	}{
		"the same":                  {lost(1, 1, "a"), lost(1, 1, "a"), 0, ""},
		"another kind":              {reportOf(found(audit.UnknownStored, 1, 1, "a")), reportOf(found(audit.Duplicated, 1, 1, "a")), 0, ""},
		"other names":               {lost(1, 2, "a"), lost(1, 2, "b"), 0, ""},
		"forgotten names":           {lost(1, 2, "a", "b"), lost(1, 2), 0, ""},
		"one more":                  {lost(1, 1, "a"), lost(1, 2, "a", "b"), 1, "b"},
		"an equal one more":         {lost(1, 1, "a"), lost(1, 2, "a", "a"), 1, "a"},
		"an unknown one more":       {lost(1, 1, "a"), lost(1, 2, "a"), 1, ""},
		"one more, and new names":   {lost(1, 1), lost(1, 2, "a", "b"), 1, ""},
		"an equal one instead":      {lost(1, 1, "a"), lost(2, 1, "a"), 1, "a"},
		"forgotten ones, and a new": {lost(1, 2, "a", "b"), lost(1, 3, "c"), 1, "c"},
		"two origins in a finding":  {lost(1, 1, "a"), reportOf(joined), 1, "b"},
		"one origin in two":         {lost(1, 1), reportOf(found(audit.ReadThenLost, 1, 1), found(audit.Lost, 1, 1)), 1, ""},
		"missing again":             {reportOf(missing, found(audit.Lost, 1, 1)), reportOf(missing), 1, ""},
	} {
		twice := seenIn(row.seen).with(seenIn(row.seen))
		left := twice.removeFrom(row.now)
		var named []string
		for _, f := range left.Findings {
			for _, r := range f.All {
				named = append(named, r.Value)
			}
		}
		if n := left.Count(audit.Kinds()...); n != row.left || strings.Join(named, " ") != row.named {
			t.Errorf("%s: %d records are left, named %q; want %d, named %q", name, n, named, row.left, row.named)
		}
	}
}
