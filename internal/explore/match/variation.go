package match

import "slices"

// Variation is a row that differs between two runs in more than its times.
type Variation struct {
	// Rows shows both versions, and Column names the column.
	Rows, Column string
	// Writers are two input records about that row, of which each has supplied one version. They are empty if the column
	// does not come from the input, as a random id does not.
	Writers []Item
}

// Variation returns how the rows of another run differ from those of the first. It prefers a row with writers.
func (p *Pattern) Variation(records Records) (v Variation) {
	if p.table == nil || p.layout == Log {
		return v
	}
	rows := p.rowsOf(p.current(records))
	usual := map[string][]row{}
	for _, r := range p.table.rows {
		usual[r.text] = append(usual[r.text], r)
	}
	var pairs [][2]Record
	if got, want, found := changesOf(p.table.rows, rows).pair(); found {
		pairs = append(pairs, [2]Record{got.record, want.record})
	}
	const mostPairs = 20 // each takes a look at all the input
	for _, r := range rows {
		if same := usual[r.text]; len(same) == 1 && same[0].record.Value != r.record.Value && len(pairs) < mostPairs {
			pairs = append(pairs, [2]Record{r.record, same[0].record})
		}
	}
	for _, pair := range pairs {
		if next := p.variationOf(pair[0], pair[1]); len(next.Writers) > 0 {
			return next
		} else if v.Rows == "" {
			v = next
		}
	}
	return v
}

func (p *Pattern) variationOf(got, want Record) (v Variation) {
	a, b := row{cells: cellsOf(got)}, row{cells: cellsOf(want)}
	items := p.work.itemsWith(got, want)
	var about []Item
	for _, name := range p.namesOf(got, want) {
		about = append(about, items[name]...)
	}
	// writer returns the record about the row that has one cell, and not the other.
	writer := func(of, other cell) int {
		return slices.IndexFunc(about, func(it Item) bool {
			return slices.Contains(items[hashOf(of.text)], it) && !slices.Contains(items[hashOf(other.text)], it)
		})
	}
	for i, x := range a.cells[:min(len(a.cells), len(b.cells))] {
		y := b.cells[i]
		if x.text == y.text {
			continue
		}
		found := Variation{Rows: contrast(got, want), Column: b.nameOf(y.column)}
		byChance := max(len(x.text), len(y.text)) < shortWord
		if first, second := writer(x, y), writer(y, x); first >= 0 && second >= 0 && !byChance {
			found.Writers = []Item{about[first], about[second]}
			return found
		}
		if v.Rows == "" && x.kind != timestamp {
			v = found
		}
	}
	return v
}

// namesOf returns the hashes of the words that two versions of a row have, and no other row.
func (p *Pattern) namesOf(got, want Record) (names []uint64) {
	others := map[uint64]bool{}
	for _, r := range p.Records.All() {
		for _, w := range r.words(nil) {
			others[w.bare] = others[w.bare] || r != want
		}
	}
	for _, w := range got.words(nil) {
		if inOthers, inWant := others[w.bare]; inWant && !inOthers {
			names = append(names, w.bare)
		}
	}
	return names
}
