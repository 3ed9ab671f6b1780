package rows

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/match"
)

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
	longInteger
	timestamp
)

// shortestID is the length from which a word may be a random id. Such words get columns of their own, so that leaving
// them out hides no total of another table.
const shortestID = 8

// cell is a word of a row. before is the text between it and the previous one.
type cell struct {
	column
	before, text string
}

type row struct {
	record match.Record
	cells  []cell
	// text is what is compared. It has "*" for each ignored cell that is not empty.
	text string
	// items are those whose markers the row has.
	items []match.Item
}

// cellsOf splits a value into fields, and those into words. The last cell has only the text after the last word. A
// binary value is one cell, as random bytes would shift its columns.
func cellsOf(r match.Record) (cells []cell) {
	if r.IsBinary() {
		return []cell{{text: r.Text()}}
	}
	text := strings.Join(strings.FieldsFunc(r.Text(), func(c rune) bool { return c == ' ' }), " ") // without padding
	delimiters := []string{"|", "\t", ",", " "}
	delimiter := delimiters[max(0, slices.IndexFunc(delimiters, func(d string) bool { return strings.Contains(text, d) }))]
	at, end := column{fields: strings.Count(text, delimiter) + 1}, 0
	for _, w := range match.WordsOf(text) {
		c := cell{before: text[end:w.At], text: w.Text}
		if _, isNumber := amount(w.Text); isNumber && strings.HasSuffix(c.before, "-") {
			c.before, c.text = strings.TrimSuffix(c.before, "-"), "-"+w.Text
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
		end = w.At + len(w.Text)
	}
	return append(cells, cell{column: column{field: -1}, before: text[end:]})
}

func kindOf(w match.Word) wordKind {
	_, isNumber := amount(w.Text)
	switch {
	case w.IsClock:
		return timestamp
	case len(w.Text) >= shortestID && !isNumber:
		return longID
	case len(w.Text) >= shortestID && !strings.Contains(w.Text, "."):
		return longInteger
	}
	return shortValue
}

// amount returns the number in a cell. Words such as "nan" and "12e30" are none.
func amount(text string) (float64, bool) {
	isFloat := strings.ContainsAny(text, ".+-")
	if strings.Trim(text, "0123456789.+-eE") != "" || (!isFloat && strings.ContainsAny(text, "eE")) {
		return 0, false
	}
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil
}

// rounded removes the digits of a float that depend on the order in which it was summed up.
func rounded(text string) string {
	const fewestDigits, mostDigits, decimals = 12, 15, 9
	n, isNumber := amount(text)
	if !isNumber || !strings.ContainsAny(text, ".eE") {
		return text
	}
	n, _ = amount(strconv.FormatFloat(n, 'f', decimals, 64)) // large amounts that cancel out leave their errors in a small sum
	if n == 0 {
		return "0" // without a sign
	}
	downToCents := len(strconv.FormatFloat(math.Abs(n)*100, 'f', 0, 64))
	return strconv.FormatFloat(n, 'g', min(max(fewestDigits, downToCents), mostDigits), 64)
}

// isNull reports whether a word stands for an empty cell.
func isNull(text string) bool {
	return slices.Contains([]string{"", "null", "none", "nil"}, strings.ToLower(text))
}

// nameOf returns what a user would call a column of the row: its name in JSON, or else its number.
func (r row) nameOf(at column) string {
	i := slices.IndexFunc(r.cells, func(c cell) bool { return c.field == at.field })
	if i >= 0 && i+1 < len(r.cells) && strings.HasPrefix(r.cells[i+1].before, `":`) {
		return fmt.Sprintf("the column %q", r.cells[i].text)
	}
	return fmt.Sprint("column ", at.field+1)
}
