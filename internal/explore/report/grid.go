package report

import (
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// Grid has a column for each accident that was tried, and a row for each point.
type Grid struct {
	Accidents []accident.Kind
	Rows      []Row
}

// Row has the runs at one point.
type Row struct {
	Point scenario.Point
	Cells map[accident.Kind][]int // indexes of runs
}

// Grid arranges the runs by accident and point.
func (r *Report) Grid() (g Grid) {
	for _, a := range scenario.Accidents {
		if slices.ContainsFunc(r.Runs, func(run *Run) bool { return run.Scenario.Accident == a }) {
			g.Accidents = append(g.Accidents, a.Name)
		}
	}
	for n, run := range r.Runs {
		s := run.Scenario
		if s.Faultless() {
			continue
		}
		i, found := slices.BinarySearchFunc(g.Rows, s.Point, func(row Row, p scenario.Point) int { return row.Point.Compare(p) })
		if !found {
			g.Rows = slices.Insert(g.Rows, i, Row{s.Point, map[accident.Kind][]int{}})
		}
		g.Rows[i].Cells[s.Accident.Name] = append(g.Rows[i].Cells[s.Accident.Name], n)
	}
	return g
}
