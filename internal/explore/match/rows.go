package match

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// table has the rows of the first run. A row is a record whose contents matter, and not only its markers: a line of
// results, the last record of a key, or one of the several records of an item, such as its bill and its mail.
type table struct {
	rows []row
	// ignored has the columns that differ between runs without faults.
	ignored map[column]bool
}

// column is the position of a word in a row. Rows with different numbers of fields are from different tables, and so
// are rows that have different kinds of words in one position.
type column struct {
	field, fields, word int
	kind                wordKind
}

type wordKind uint8

const (
	shortValue wordKind = iota
	longID
	timestamp
)

// cell is a word of a row. before is the text between it and the previous one.
type cell struct {
	column
	before, text string
}

type row struct {
	record Record
	cells  []cell
	// text is what is compared. It has "*" for each ignored cell that is not empty.
	text string
	// items are those whose markers the row has.
	items []Item
}

// cellsOf splits a value into fields, and those into words. The last cell has only the text after the last word. A
// binary value is one cell, as random bytes would shift its columns.
func cellsOf(r Record) (cells []cell) {
	if isBinary(r.text()) {
		return []cell{{text: r.text()}}
	}
	text := strings.Join(strings.FieldsFunc(r.text(), func(c rune) bool { return c == ' ' }), " ") // without padding
	delimiters := []string{"|", "\t", ",", " "}
	delimiter := delimiters[max(0, slices.IndexFunc(delimiters, func(d string) bool { return strings.Contains(text, d) }))]
	at, end := column{fields: strings.Count(text, delimiter) + 1}, 0
	for _, w := range (Record{Value: text}).valueWords() {
		c := cell{before: text[end:w.at], text: w.text}
		if _, isNumber := amount(w.text); isNumber && strings.HasSuffix(c.before, "-") {
			c.before, c.text = strings.TrimSuffix(c.before, "-"), "-"+w.text
		}
		if passed := strings.Count(c.before, delimiter); passed > 0 {
			at.field += passed
			at.word = 0
		}
		at.kind = kindOf(w)
		c.column = at
		c.text = rounded(c.text)
		cells = append(cells, c)
		at.word++
		end = w.at + len(w.text)
	}
	return append(cells, cell{column: column{field: -1}, before: text[end:]})
}

func kindOf(w word) wordKind {
	_, isNumber := amount(w.text)
	switch {
	case w.isClock():
		return timestamp
	case len(w.text) >= longPart && !isNumber:
		return longID
	}
	return shortValue
}

// amount returns the number in a cell. Words such as "nan" are none, and neither are ids of many digits.
func amount(text string) (float64, bool) {
	isFloat := strings.ContainsAny(text, ".+-")
	if strings.Trim(text, digits+".+-eE") != "" || (!isFloat && (len(text) >= longPart || strings.ContainsAny(text, "eE"))) {
		return 0, false
	}
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil
}

// rounded removes the digits of a float that depend on the order in which it was summed up.
func rounded(text string) string {
	const significant, smallest = 12, 1e-9
	n, isNumber := amount(text)
	switch {
	case !isNumber || !strings.ContainsAny(text, ".eE"):
		return text
	case math.Abs(n) < smallest:
		return "0"
	}
	return strconv.FormatFloat(n, 'g', significant, 64)
}

// isNull reports whether a word stands for an empty cell.
func isNull(text string) bool {
	return slices.Contains([]string{"", "null", "none", "nil"}, strings.ToLower(text))
}

// rowOf returns a record as a row, without its items.
func (p *Pattern) rowOf(r Record) row {
	next := row{record: r, cells: cellsOf(r)}
	var text strings.Builder
	if p.layout == Table {
		text.WriteString(r.Key + "\n")
	}
	for i, c := range next.cells {
		if p.table.ignored[c.column] && !isNull(c.text) {
			next.cells[i].text = "*"
		}
		text.WriteString(c.before + next.cells[i].text)
	}
	next.text = text.String()
	return next
}

func (p *Pattern) rowsOf(records Records) (rows []row) {
	f := finder{Pattern: p}
	for _, r := range records.All() {
		next := p.rowOf(r)
		next.items = itemsOf(f.markers(r))
		rows = append(rows, next)
	}
	return rows
}

// learnTable leaves out columns until all runs have the same rows. It learns nothing if that takes too many.
func (p *Pattern) learnTable(runs []Records) {
	hasFanOut := slices.ContainsFunc(p.fingerprints, func(s fingerprint) bool { return s.count > 1 })
	mayHideWork := p.Traced > 0 && p.Untraced() > 0 // as "[a, b, a]" does, in which only b is a marker
	if (p.layout == Log && !hasFanOut && !mayHideWork) || p.Records.Len() > MostRows {
		return
	}
	p.table = &table{ignored: p.varyingColumns(runs)}
	const mostAttempts = 4
	for range mostAttempts {
		p.table.rows = p.rowsOf(p.Records)
		var c Changes
		for _, records := range runs[1:] {
			if c.Empty() {
				c = p.changesBeyondMarkers(records, nil, p.layout != Log && !p.Varies)
			}
		}
		if c.Empty() {
			return
		}
		// A column may have the same cells in each run, but in other rows, as serial ids have.
		for _, differing := range c.columns() {
			p.table.ignored[differing] = true
		}
	}
	p.table = nil
}

// varyingColumns returns the columns whose cells are not the same in all runs, or are sure to change later.
func (p *Pattern) varyingColumns(runs []Records) map[column]bool {
	varying := map[column]bool{}
	columns := columnsOf(p.Records)
	for c, cells := range columns {
		// In a log, nothing updates a record. What is the same in all of them may be an attempt or the name of a host.
		isDetail := p.layout == Log && (c.kind == timestamp || cells[0] == cells[len(cells)-1])
		numbersRows := p.Unmarked == 0 && (p.layout == Log || (p.layout == Lines && c.field == 0)) && isSerial(cells)
		varying[c] = isDetail || numbersRows || (c.kind == timestamp && len(runs) == 1)
	}
	for _, records := range runs[1:] {
		for c, cells := range columnsOf(records) {
			varying[c] = varying[c] || !slices.Equal(cells, columns[c])
		}
	}
	return varying
}

// columnsOf returns the cells of each column, sorted.
func columnsOf(records Records) map[column][]string {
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

// nameOf returns what a user would call a column of the row: its name in JSON, or else its number.
func (r row) nameOf(at column) string {
	i := slices.IndexFunc(r.cells, func(c cell) bool { return c.field == at.field })
	if i >= 0 && i+1 < len(r.cells) && strings.HasPrefix(r.cells[i+1].before, `":`) {
		return fmt.Sprintf("the column %q", r.cells[i].text)
	}
	return fmt.Sprint("column ", at.field+1)
}
