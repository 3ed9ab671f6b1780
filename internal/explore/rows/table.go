package rows

import (
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// Table has the rows of an output in the first run without faults.
type Table struct {
	pattern *match.Pattern
	rows    []row
	// ignored has the columns that differ between runs without faults.
	ignored map[column]bool
	// sets has the fields whose words only change their order between those runs.
	sets map[field]bool
}

// Learn leaves out columns until all runs without faults have the same rows. It returns nil if that takes too many, if
// there are too many rows, or if the output is a log whose markers show all the work.
func Learn(p *match.Pattern, runs []match.Records) *Table {
	mayHideWork := p.Traced > 0 && p.Untraced() > 0 // as "[a, b, a]" does, in which only b is a marker
	if (p.Layout == match.Log && !p.HasFanOut() && !mayHideWork) || p.Records.Len() > match.MostRows {
		return nil
	}
	t := &Table{pattern: p, ignored: varyingColumns(p, runs), sets: fieldsWithSets(p, runs)}
	const mostAttempts = 4
	for range mostAttempts {
		t.rows = t.rowsOf(p.Records)
		var c Changes
		for _, records := range runs[1:] {
			if c.Empty() {
				c = t.changesAmong(records, nil, p.Layout != match.Log && !p.Varies)
			}
		}
		if c.Empty() {
			return t
		}
		// A column may have the same cells in each run, but in other rows, as serial ids have.
		for _, differing := range c.columns() {
			t.ignored[differing] = true
		}
	}
	return nil
}

// Text returns what is compared of a record.
func (t *Table) Text(r match.Record) string { return t.rowOf(r).text }

// rowOf returns a record as a row, without its items.
func (t *Table) rowOf(r match.Record) row {
	next := row{record: r, cells: cellsOf(r)}
	var text strings.Builder
	if t.pattern.Layout == match.Table {
		text.WriteString(r.Key + "\n")
	}
	for f := range t.sets {
		f.sortWords(next.cells)
	}
	for i, c := range next.cells {
		if t.ignored[c.column] && !t.sets[c.inField()] && !isNull(c.text) {
			next.cells[i].text = "*"
		}
		text.WriteString(c.before + next.cells[i].text)
	}
	next.text = text.String()
	return next
}

func (t *Table) rowsOf(records match.Records) (rows []row) {
	for _, r := range t.pattern.Current(records).All() {
		next := t.rowOf(r)
		next.items = t.pattern.Items(r)
		rows = append(rows, next)
	}
	return rows
}

// varyingColumns returns the columns whose cells are not the same in all runs, or are sure to change later.
func varyingColumns(p *match.Pattern, runs []match.Records) map[column]bool {
	varying := map[column]bool{}
	columns := columnsOf(p.Records)
	for c, cells := range columns {
		// In a log, nothing updates a record. What is the same in all of them may be an attempt or the name of a host.
		isDetail := p.Layout == match.Log && (c.kind == timestamp || cells[0] == cells[len(cells)-1])
		numbersRows := p.Unmarked == 0 && (p.Layout == match.Log || (p.Layout == match.Lines && c.field == 0)) && isSerial(cells)
		varying[c] = isDetail || numbersRows || (c.kind == timestamp && len(runs) == 1)
	}
	for _, records := range runs[1:] {
		for c, cells := range columnsOf(p.Current(records)) {
			varying[c] = varying[c] || !slices.Equal(cells, columns[c])
		}
	}
	return varying
}

// columnsOf returns the cells of each column, sorted.
func columnsOf(records match.Records) map[column][]string {
	columns := map[column][]string{}
	for _, r := range records.All() {
		for _, c := range cellsOf(r) {
			columns[c.column] = append(columns[c.column], c.text)
		}
	}
	for _, cells := range columns {
		slices.Sort(cells)
	}
	return columns
}

// isSerial reports whether some cells are consecutive numbers. 0 and 1 may also be false and true.
func isSerial(cells []string) bool {
	numbers := distinctIntegers(cells)
	return len(numbers) > 1 && slices.Max(numbers)-slices.Min(numbers) == len(numbers)-1 && slices.Max(numbers) > 1
}

// distinctIntegers returns the numbers in some sorted cells, or nil unless each has another one.
func distinctIntegers(cells []string) (numbers []int) {
	for i, text := range cells {
		n, err := strconv.Atoi(text)
		if err != nil || (i > 0 && text == cells[i-1]) {
			return nil
		}
		numbers = append(numbers, n)
	}
	return numbers
}
