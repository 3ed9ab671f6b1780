package explore

import (
	"cmp"
	_ "embed" // for the page
	"html/template"
	"io"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
)

//go:embed page.html
var page string

// grid has a column for each accident that was tried, and a row for each point.
type grid struct {
	Kinds []accident.Kind
	Rows  []row
}

type row struct {
	Point point
	Cells map[accident.Kind][]int // indexes of runs
}

func (r *Report) grid() (g grid) {
	for _, k := range kinds {
		if slices.ContainsFunc(r.Runs, func(run *RunReport) bool { return run.scenario.kind == k }) {
			g.Kinds = append(g.Kinds, k.name)
		}
	}
	for n, run := range r.Runs {
		if run.scenario.kind == nil {
			continue
		}
		i, found := slices.BinarySearchFunc(g.Rows, run.scenario.point, func(r row, b point) int {
			a := r.Point
			return cmp.Or(cmp.Compare(a.moment, b.moment), cmp.Compare(a.Request, b.Request), cmp.Compare(a.Topic, b.Topic),
				cmp.Compare(a.Partition, b.Partition), a.nth-b.nth)
		})
		if !found {
			g.Rows = slices.Insert(g.Rows, i, row{run.scenario.point, map[accident.Kind][]int{}})
		}
		name := run.scenario.kind.name
		g.Rows[i].Cells[name] = append(g.Rows[i].Cells[name], n)
	}
	return g
}

// WriteHTML writes the report as a page that needs no other file.
func (r *Report) WriteHTML(w io.Writer) error {
	return template.Must(template.New("").Funcs(template.FuncMap{"grid": r.grid, "printable": printable}).Parse(page)).Execute(w, r)
}
