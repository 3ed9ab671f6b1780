package rows

import (
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// learnTotals learns the rows of a program that sums up amounts for "a" and "c". Only the order "o-1" can have a marker.
func learnTotals(rows ...string) *Table {
	work := match.NewWork(match.Source{Topic: "in", Records: lines("a 1", "a 2", "c 4", "c 5", "o-1")})
	runs := []match.Records{lines(rows...)}
	return Learn(match.Learn(work, runs, match.Lines, false), runs)
}

func TestWhichNewRowsRepeatNoUsualOne(t *testing.T) {
	t.Parallel()
	table := learnTotals("a|3", "o-1|new")
	for row, want := range map[string]bool{"c|3": true, "a|6": false, "o-1|sent": false} {
		if got := table.AddsOtherRow(table.Changes(lines("a|3", "o-1|new", row))); got != want {
			t.Errorf("%s: got %v", row, got)
		}
	}
}

func TestWhichRowsAreIdleTotals(t *testing.T) {
	t.Parallel()
	// A run and its control run both have the changed row in place of the usual one. Only the control run lacks the idle row.
	for name, c := range map[string]struct {
		usual, changed, idle string
		want                 bool
	}{
		"the totals of two keys":         {"a|3", "a|2", "c|9", true},
		"a metric that equals an amount": {"handled|5", "handled|2", "c|9", false},
		"a row with a marker":            {"o-1|3", "o-1|2", "c|9", false},
		"an idle row of another table":   {"a|3", "a|2", "c|paid|9", false},
	} {
		table := learnTotals(c.usual, c.idle)
		if got := table.LacksOnlyIdleTotals(table.Changes(lines(c.changed)), table.Changes(lines(c.changed, c.idle))); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
