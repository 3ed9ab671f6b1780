package rows

import (
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// field is the position of a field in the rows that have a number of them.
type field struct{ index, of int }

func (c column) inField() field { return field{c.field, c.fields} }

// fieldsWithSets returns the fields that have the same words in all runs, but not always in the same order. That is how
// a program prints a set or a map.
func fieldsWithSets(p *match.Pattern, runs []match.Records) map[field]bool {
	sets := map[field]bool{}
	asPrinted, sorted := contentsOfFields(p.Records)
	for _, records := range runs[1:] {
		otherAsPrinted, otherSorted := contentsOfFields(p.Current(records))
		for f := range sorted {
			if slices.Equal(sorted[f], otherSorted[f]) && !slices.Equal(asPrinted[f], otherAsPrinted[f]) {
				sets[f] = true
			}
		}
	}
	return sets
}

// contentsOfFields returns what each field has in some rows, once with its words as they are and once with sorted words.
func contentsOfFields(records match.Records) (asPrinted, sorted map[field][]string) {
	asPrinted, sorted = map[field][]string{}, map[field][]string{}
	for _, r := range records.All() {
		words := map[field][]string{}
		for _, c := range cellsOf(r) {
			words[c.inField()] = append(words[c.inField()], c.text)
		}
		for f, list := range words {
			asPrinted[f] = append(asPrinted[f], strings.Join(list, " "))
			slices.Sort(list)
			sorted[f] = append(sorted[f], strings.Join(list, " "))
		}
	}
	for f := range sorted {
		slices.Sort(asPrinted[f])
		slices.Sort(sorted[f])
	}
	return asPrinted, sorted
}

// sortWords sorts the words of this field in the cells of a row.
func (f field) sortWords(cells []cell) {
	var words []string
	for _, c := range cells {
		if c.inField() == f {
			words = append(words, c.text)
		}
	}
	slices.Sort(words)
	for i, c := range cells {
		if c.inField() == f {
			cells[i].text, words = words[0], words[1:]
		}
	}
}

// OnlyReordersWords reports whether each changed row has its usual words in each field, but in another order.
func (c Changes) OnlyReordersWords() bool {
	withSortedWords := func(rows []row) (texts []string) {
		for _, r := range rows {
			cells := slices.Clone(r.cells)
			text := r.record.Key
			for _, c := range r.cells {
				if c.word == 0 {
					c.inField().sortWords(cells)
				}
			}
			for _, c := range cells {
				text += c.before + c.text
			}
			texts = append(texts, text)
		}
		slices.Sort(texts)
		return texts
	}
	return !c.Empty() && slices.Equal(withSortedWords(c.gone), withSortedWords(c.added))
}
