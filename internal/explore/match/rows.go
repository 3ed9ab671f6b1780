package match

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// table has the rows of the first run. A row is a record whose contents matter, and not only its fingerprints: a line of
// results, the last record of a key, or one of the several records of an item, such as its bill and its mail.
type table struct {
	// ids are in the order of the first run.
	ids  []rowID
	rows map[rowID][]row
	// ignored has the columns that may change although no work is lost or repeated. serial has those that count up.
	ignored, serial map[column]bool
	// totals is how many numbers at the end of a line may be totals, such as a count and a sum.
	totals int
}

// rowID is what a row is about: some items, a key, or all its cells except the totals at the end.
type rowID struct {
	items uint64 // a hash, or 0
	text  string
}

// column is a position among the words of a row. Rows with different numbers of words may be from different tables.
type column struct{ at, of int }

type row struct {
	record Record
	// cells are the words of the value. Clocks and ignored columns are empty.
	cells []string
	items []Item
}

// cellsOf returns the words of a value. A binary value is one cell, as random bytes would shift its columns.
func cellsOf(r Record) (cells []string) {
	if isBinary(r.text()) {
		return []string{r.text()}
	}
	for _, w := range r.valueWords() {
		switch {
		case w.isClock():
			cells = append(cells, "")
		case w.number && strings.HasSuffix(r.text()[:w.at], "-"):
			cells = append(cells, "-"+w.text)
		default:
			cells = append(cells, w.text)
		}
	}
	return cells
}

// amounts returns the numbers among some cells. Words such as "nan" and "1e3" are none.
func amounts(cells ...string) (numbers []float64) {
	for _, cell := range cells {
		n, err := strconv.ParseFloat(cell, 64)
		if err == nil && strings.Trim(cell, digits+".-") == "" {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// HasRunningTotals reports whether some key has several records, and each has a higher number than the one before.
func HasRunningTotals(records Records) bool {
	last := map[string][]float64{}
	for _, r := range records.All() {
		if r.Key == "" || len(last) > mostInMaps {
			return false
		}
		numbers := amounts(cellsOf(r)...)
		before, repeated := last[r.Key]
		if repeated && slices.Compare(numbers, before) <= 0 {
			return false
		}
		last[r.Key] = numbers
	}
	return len(last) < records.Len()
}

// learnTable learns nothing unless the other runs pass the comparison.
func (p *Pattern) learnTable(runs []Records) {
	hasFanOut := slices.ContainsFunc(p.fingerprints, func(s fingerprint) bool { return s.count > 1 })
	hasRows := p.layout != Log || p.running || hasFanOut
	if !hasRows || p.Records.Len() > mostInMaps {
		return
	}
	p.table = p.learnColumns(runs)
	const mostTotals = 3
	for totals := mostTotals; totals > 0; totals-- { // until the rest of each line tells it from the others
		p.table.totals = totals
		p.table.rows, p.table.ids = p.rowsOf(p.Records)
		if p.layout != Lines || p.Unmarked == 0 || len(p.table.ids) == p.Records.Len() {
			break
		}
	}
	for _, records := range runs[1:] {
		d := &Difference{pattern: p, records: records}
		d.compareRows()
		if d.TooLow.Count+d.TooHigh.Count > 0 || d.Changed != "" {
			p.table = nil
		}
	}
}

// learnColumns returns a table without rows.
func (p *Pattern) learnColumns(runs []Records) *table {
	t := &table{ignored: map[column]bool{}, serial: map[column]bool{}}
	columns := columnsOf(p.Records)
	for c, cells := range columns {
		t.serial[c] = isSerial(cells)
		// Without a marker, a number that counts up may be a total or an id.
		numbersRows := t.serial[c] && p.Unmarked == 0 && !p.running
		// In a log, nothing updates a record. What is the same in all of them may be an attempt or the name of a host.
		isConstant := p.layout == Log && p.Unmarked == 0 && cells[0] == cells[len(cells)-1]
		t.ignored[c] = numbersRows || isConstant
	}
	for _, records := range runs[1:] {
		other := columnsOf(records)
		for c, cells := range columns {
			t.ignored[c] = t.ignored[c] || !slices.Equal(cells, other[c])
		}
	}
	return t
}

// columnsOf returns the cells of each column, sorted.
func columnsOf(records Records) map[column][]string {
	columns := map[column][]string{}
	for _, r := range records.All() {
		cells := cellsOf(r)
		for i, cell := range cells {
			c := column{i, len(cells)}
			columns[c] = append(columns[c], cell)
		}
	}
	for _, cells := range columns {
		slices.Sort(cells)
	}
	return columns
}

// isSerial reports whether some cells are consecutive numbers. 0 and 1 may also be false and true.
func isSerial(cells []string) bool {
	numbers := amounts(cells...)
	slices.Sort(numbers)
	for i := range numbers {
		if numbers[i] != numbers[0]+float64(i) {
			return false
		}
	}
	return len(numbers) == len(cells) && len(numbers) > 1 && slices.Max(numbers) > 1
}

// rowsOf returns the rows among some records by their ids, and the ids in order.
func (p *Pattern) rowsOf(records Records) (rows map[rowID][]row, ids []rowID) {
	rows = map[rowID][]row{}
	f := finder{Pattern: p}
	for _, r := range records.All() {
		next := row{record: r, cells: p.table.visibleCells(r), items: itemsOf(f.markers(r))}
		var id rowID
		switch {
		case len(next.items) > 0 && p.layout != Table:
			for _, it := range next.items {
				id.items = combine(id.items, uint64(it)+1)
			}
		case p.layout == Lines:
			id.text = p.table.withoutTotals(next.cells)
		case p.layout == Table || p.running:
			id.text = r.Key
			rows[id] = rows[id][:0] // only the last record of a key counts
		default:
			continue
		}
		if rows[id] == nil {
			ids = append(ids, id)
		}
		rows[id] = append(rows[id], next)
	}
	return rows, ids
}

func (t *table) visibleCells(r Record) []string {
	cells := cellsOf(r)
	for i := range cells {
		if t.ignored[column{i, len(cells)}] {
			cells[i] = ""
		}
	}
	return cells
}

// withoutTotals returns the text of a line without the totals at its end. The first of several cells is no total.
func (t *table) withoutTotals(cells []string) string {
	words := strings.Fields(strings.Join(cells, " "))
	end := len(words)
	fewest := max(min(1, len(words)-1), len(words)-t.totals, 0)
	for end > fewest && len(amounts(words[end-1])) == 1 {
		end--
	}
	return strings.Join(words[:end], " ")
}

// compareRows finds wrong totals and changed rows. A row that is missing or new shows in its fingerprints instead.
func (d *Difference) compareRows() {
	p := d.pattern
	if p.table == nil {
		return
	}
	missing := map[Item]bool{}
	for _, g := range d.Missing {
		missing[g.Item] = true
	}
	rows, _ := p.rowsOf(d.records)
	for _, id := range p.table.ids {
		got, want := rows[id], p.table.rows[id]
		if len(got) == 0 {
			continue
		}
		order := p.compareTotals(got, want)
		isReported := slices.ContainsFunc(want[0].items, func(it Item) bool { return missing[it] })
		switch {
		case order < 0:
			d.TooLow.add(got[0], want[0])
		case order > 0:
			d.TooHigh.add(got[0], want[0])
		case len(want[0].items) > 0 && !isReported:
			d.Changed = cmp.Or(d.Changed, changeOf(got, want))
		}
	}
}

func (t *Totals) add(got, want row) {
	if t.Count == 0 {
		t.First = contrast(got.record, want.record)
	}
	t.Count++
}

// compareTotals compares the numbers of a row, or returns 0 if they may be no totals. If each row has a marker, a number
// may as well count attempts. If the rest of a line is a serial id, its number may be the id of an order.
func (p *Pattern) compareTotals(got, want []row) int {
	if p.Unmarked == 0 || len(got) > 1 || len(want) > 1 {
		return 0
	}
	gotCells, wantCells := got[0].cells, want[0].cells
	isNumbered := p.table.serial[column{0, len(wantCells)}]
	if p.layout == Lines && (isNumbered || p.table.withoutTotals(gotCells) != p.table.withoutTotals(wantCells)) {
		return 0
	}
	if len(amounts(gotCells...)) != len(amounts(wantCells...)) {
		return 0
	}
	return slices.Compare(amounts(gotCells...), amounts(wantCells...))
}

// changeOf describes how the rows with one id differ from the usual ones, other than by repeats, or returns "".
func changeOf(got, want []row) string {
	unusual := firstWithout(got, want)
	absent := firstWithout(want, got)
	switch {
	case unusual != nil:
		return "has " + contrast(unusual.record, cmp.Or(absent, &want[0]).record)
	case absent != nil:
		return "lacks " + absent.record.Quote() + ", and has a similar record twice"
	}
	return ""
}

// firstWithout returns the first of some rows that has no equal among others, or nil.
func firstWithout(rows, others []row) *row {
	known := map[string]bool{}
	for _, r := range others {
		known[strings.Join(r.cells, " ")] = true
	}
	for i, r := range rows {
		if !known[strings.Join(r.cells, " ")] {
			return &rows[i]
		}
	}
	return nil
}
