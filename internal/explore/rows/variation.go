package rows

import (
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/match"
)

// Variation is a row that differs between two runs in more than its times.
type Variation struct {
	// Rows shows both versions, and Column names the column.
	Rows, Column string
	// Writers are two input records about that row, of which each has supplied one version. They are empty if the column
	// does not come from the input, as a random id does not.
	Writers []match.Item
}

// Variation returns how the rows of another run differ from those of the first. It prefers a row with writers.
func (t *Table) Variation(records match.Records) (v Variation) {
	rows := t.rowsOf(records)
	usual := map[string][]row{}
	for _, r := range t.rows {
		usual[r.text] = append(usual[r.text], r)
	}
	var pairs [][2]match.Record
	if got, want, found := changesOf(t.rows, rows).pair(); found {
		pairs = append(pairs, [2]match.Record{got.record, want.record})
	}
	const mostPairs = 20 // each takes a look at all the input
	for _, r := range rows {
		if same := usual[r.text]; len(same) == 1 && same[0].record.Value != r.record.Value && len(pairs) < mostPairs {
			pairs = append(pairs, [2]match.Record{r.record, same[0].record})
		}
	}
	for _, pair := range pairs {
		if next := t.variationOf(pair[0], pair[1]); len(next.Writers) > 0 {
			return next
		} else if v.Rows == "" {
			v = next
		}
	}
	return v
}

func (t *Table) variationOf(got, want match.Record) (v Variation) {
	a, b := row{cells: cellsOf(got)}, row{cells: cellsOf(want)}
	items := itemsWith(t.pattern.Work, got, want)
	var about []match.Item
	for _, name := range t.namesOf(got, want) {
		about = append(about, items[name]...)
	}
	// writer returns the record about the row that has one cell, and not the other.
	writer := func(of, other cell) int {
		return slices.IndexFunc(about, func(it match.Item) bool {
			return slices.Contains(items[strings.ToLower(of.text)], it) && !slices.Contains(items[strings.ToLower(other.text)], it)
		})
	}
	for i, x := range a.cells[:min(len(a.cells), len(b.cells))] {
		y := b.cells[i]
		if x.text == y.text {
			continue
		}
		found := Variation{Rows: match.Contrast(got, want), Column: b.nameOf(y.column)}
		byChance := max(len(x.text), len(y.text)) < 3 // a random digit may be in any record
		moved := slices.Contains(wordsOf(want), strings.ToLower(x.text)) && slices.Contains(wordsOf(got), strings.ToLower(y.text))
		if first, second := writer(x, y), writer(y, x); first >= 0 && second >= 0 && !byChance && !moved {
			found.Writers = []match.Item{about[first], about[second]}
			return found
		}
		if v.Rows == "" && x.kind != timestamp {
			v = found
		}
	}
	return v
}

// namesOf returns the words that two versions of a row have, and no other row.
func (t *Table) namesOf(got, want match.Record) []string {
	inOthers := map[string]bool{}
	for _, r := range t.pattern.Records.All() {
		for _, word := range wordsOf(r) {
			inOthers[word] = inOthers[word] || r != want
		}
	}
	return slices.DeleteFunc(wordsOf(got), func(word string) bool { return inOthers[word] || !slices.Contains(wordsOf(want), word) })
}

// itemsWith returns, for each word of some rows, the calls and input records that have it too.
func itemsWith(work *match.Work, rows ...match.Record) map[string][]match.Item {
	items := map[string][]match.Item{}
	for _, r := range rows {
		for _, word := range wordsOf(r) {
			items[word] = nil
		}
	}
	for it, r := range work.All {
		for _, word := range wordsOf(r) {
			if have, wanted := items[word]; wanted {
				items[word] = append(have, it)
			}
		}
	}
	return items
}

// wordsOf returns each word of a record's key and value once, in lower case.
func wordsOf(r match.Record) []string {
	words := lists.Map(slices.Concat(match.WordsOf(r.Key), match.WordsOf(r.Value)), func(w match.Word) string { return strings.ToLower(w.Text) })
	slices.Sort(words)
	return slices.Compact(words)
}
