package rows

import "slices"

// AddsOtherRow reports whether a new row has no marker, and is no usual row with other numbers. So it does not repeat a
// row. It may replace one that was there before the program started, and that the runs without faults have restored.
func (t *Table) AddsOtherRow(c Changes) bool {
	usual := map[string]bool{}
	for _, r := range t.rows {
		usual[r.identity()] = true
	}
	return slices.ContainsFunc(c.added, func(r row) bool { return len(r.items) == 0 && !usual[r.identity()] })
}

// LacksOnlyIdleTotals reports whether the rows that were seen to change are totals, and a control run differs from them
// only in that it lacks further rows like these. A program that has forgotten its totals leaves the row of a key as it is,
// if that key gets no more input.
func (t *Table) LacksOnlyIdleTotals(control, seen Changes) bool {
	if len(seen.gone) == 0 || !t.isTotal(seen.gone[0]) || len(changesOf(control.added, seen.added).gone) > 0 {
		return false
	}
	return !slices.ContainsFunc(changesOf(control.gone, seen.gone).gone, func(r row) bool { return !r.hasColumnsOf(seen.gone[0]) })
}

// isTotal reports whether a row has no marker, but a name from the input. A metric of the process has none.
func (t *Table) isTotal(r row) bool {
	for word, items := range itemsWith(t.pattern.Work, r.record) {
		if _, isNumber := amount(word); !isNumber && len(items) > 0 {
			return len(r.items) == 0
		}
	}
	return false
}

func (r row) hasColumnsOf(other row) bool { return r.cells[0].fields == other.cells[0].fields }
