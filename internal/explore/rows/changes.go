package rows

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/match"
)

// Changes are the rows in which an output differs from the runs without faults. A further copy of a row is no change.
type Changes struct {
	gone, added []row
}

// Changes compares the rows of a run with the usual ones.
func (t *Table) Changes(records match.Records) Changes {
	return changesOf(t.rows, t.rowsOf(records))
}

func changesOf(usual, rows []row) (c Changes) {
	counts, known := map[string]int{}, map[string]bool{}
	for _, r := range rows {
		counts[r.text]++
	}
	for _, r := range usual {
		known[r.text] = true
		if counts[r.text]--; counts[r.text] < 0 {
			c.gone = append(c.gone, r)
		}
	}
	for _, r := range rows {
		if !known[r.text] {
			known[r.text] = true
			c.added = append(c.added, r)
		}
	}
	return c
}

// InMarkedRows returns the changes of rows whose markers are there.
func (t *Table) InMarkedRows(records match.Records, missing []match.Gap) Changes {
	return t.changesAmong(records, missing, false)
}

// changesAmong leaves out the rows of missing items, and those whose items have no row on the other side, as they are in
// other batches.
func (t *Table) changesAmong(records match.Records, missing []match.Gap, withUnmarked bool) Changes {
	rows := t.rowsOf(records)
	isMissing := map[match.Item]bool{}
	for _, g := range missing {
		isMissing[g.Item] = true
	}
	withCounterpart := func(these, others []row) []row {
		known := map[string]bool{}
		for _, r := range others {
			known[fmt.Sprint(r.items)] = true
		}
		return slices.DeleteFunc(slices.Clone(these), func(r row) bool {
			if len(r.items) == 0 {
				return !withUnmarked
			}
			return !known[fmt.Sprint(r.items)] || slices.ContainsFunc(r.items, func(it match.Item) bool { return isMissing[it] })
		})
	}
	return changesOf(withCounterpart(t.rows, rows), withCounterpart(rows, t.rows))
}

// Empty reports whether the rows are the usual ones.
func (c Changes) Empty() bool { return len(c.gone)+len(c.added) == 0 }

// Covers reports whether c has all the changes of part.
func (c Changes) Covers(part Changes) bool {
	return len(changesOf(part.gone, c.gone).gone)+len(changesOf(part.added, c.added).gone) == 0
}

// HasPart reports whether c has all the changes of part, and no other version of a row that part has changed or lacks.
func (c Changes) HasPart(part Changes) bool {
	changed := map[string]bool{}
	for _, r := range part.gone {
		changed[r.identity()] = true
	}
	others := changesOf(c.added, part.added).gone
	return c.Covers(part) && !slices.ContainsFunc(others, func(r row) bool { return changed[r.identity()] })
}

// identity is what stays the same when a total changes: the key of a row, or else its words that are no numbers.
func (r row) identity() string {
	form, _ := r.weight()
	return cmp.Or(r.record.Key, form)
}

// pair returns the first row that is gone, and the new row that is most like it.
func (c Changes) pair() (got, want row, found bool) {
	best := math.MaxInt
	for _, r := range c.added {
		if len(c.gone) == 0 {
			break
		}
		// Another key or name makes another row, while another number may be the same row with a new total or serial id.
		distance := 0
		if r.record.Key != c.gone[0].record.Key {
			distance = math.MaxInt32
		}
		for _, differing := range differingCells(r, c.gone[0]) {
			if _, isNumber := amount(differing.text); !isNumber {
				distance++
			}
			distance += 2
		}
		if distance < best {
			got, want, found, best = r, c.gone[0], true, distance
		}
	}
	return got, want, found
}

// differingCells returns the cells that only one of two rows has.
func differingCells(a, b row) []cell {
	only := func(in, other row) []cell {
		return slices.DeleteFunc(slices.Clone(in.cells), func(c cell) bool {
			return slices.ContainsFunc(other.cells, func(o cell) bool { return o.column == c.column && o.text == c.text })
		})
	}
	return append(only(a, b), only(b, a)...)
}

// columns returns those in which the first changed row differs.
func (c Changes) columns() (columns []column) {
	got, want, _ := c.pair()
	for _, differing := range differingCells(got, want) {
		if !slices.Contains(columns, differing.column) {
			columns = append(columns, differing.column)
		}
	}
	return columns
}

// Column names the first column in which a row has changed, or returns "".
func (c Changes) Column() string {
	columns := c.columns()
	if len(columns) == 0 {
		return ""
	}
	return c.gone[0].nameOf(columns[0])
}

// String shows the first changed row as it is and as it should be. It completes a sentence about the output.
func (c Changes) String() string {
	got, want, found := c.pair()
	switch {
	case found:
		return "has " + match.Contrast(got.record, want.record)
	case len(c.gone) > 0:
		return "lacks " + c.gone[0].record.Quote()
	case len(c.added) > 0:
		return "has " + c.added[0].record.Quote() + ", which no run without faults had"
	}
	return ""
}

// FirstAdded quotes the first row that the runs without faults lack, or returns "".
func (c Changes) FirstAdded() string {
	if len(c.added) == 0 {
		return ""
	}
	return c.added[0].record.Quote()
}

// Altered reports whether a usual row is gone, and not only new ones have been added.
func (c Changes) Altered() bool { return len(c.gone) > 0 }

// MayBeRenumbered reports whether some records differ from the usual rows only in a column that has another integer in
// each row, as a serial id has.
func (t *Table) MayBeRenumbered(records match.Records) bool {
	columns := t.Changes(records).columns()
	if len(columns) != 1 || len(distinctIntegers(columnsOf(t.pattern.Records)[columns[0]])) < 2 {
		return false
	}
	without := &Table{pattern: t.pattern, ignored: maps.Clone(t.ignored), sets: t.sets}
	without.ignored[columns[0]] = true
	without.rows = without.rowsOf(t.pattern.Records)
	return without.Changes(records).Empty()
}

// SharesColumn reports whether the first changed rows of c and other differ in the same column.
func (c Changes) SharesColumn(other Changes) bool {
	return slices.ContainsFunc(c.columns(), func(at column) bool { return slices.Contains(other.columns(), at) })
}

// Weight sums up those changes of part that concern the same rows as c, in one number. If changes are independent or add
// to the same totals, their weights add up. So weights predict which changes may together make up c.
func (c Changes) Weight(part Changes) float64 {
	sum := new(big.Rat) // a float would lose a small change of a large total
	concerned := map[string]bool{}
	for _, r := range slices.Concat(c.gone, c.added) {
		form, _ := r.weight()
		concerned[form] = true
	}
	for i, r := range slices.Concat(part.gone, part.added) {
		form, weight := r.weight()
		if i < len(part.gone) {
			weight.Neg(weight)
		}
		if concerned[form] {
			sum.Add(sum, weight)
		}
	}
	nearest, _ := sum.Float64()
	return nearest
}

// weight returns the row without its numbers, and a sum of its numbers with factors that follow from that form.
func (r row) weight() (form string, weight *big.Rat) {
	numbers := []string{"1"}
	form = r.record.Key
	for _, c := range r.cells {
		if _, isNumber := amount(c.text); isNumber {
			numbers = append(numbers, c.text)
		} else {
			form += " " + c.text
		}
	}
	if _, isNumber := amount(r.cells[0].text); isNumber && len(numbers) > 2 { // it may be a serial id, which does not add up
		numbers = slices.Delete(numbers, 1, 2)
	}
	factors := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE([]byte(form))), 0)) // They must be the same each time.
	weight = new(big.Rat)
	for _, text := range numbers {
		factor := new(big.Rat).SetFloat64(1 + factors.Float64())
		if n, isNumber := new(big.Rat).SetString(text); isNumber {
			weight.Add(weight, n.Mul(n, factor))
		}
	}
	return form, weight
}

// Concerned returns the calls and input records that share a word with a changed row, unless all of them have that word.
func (c Changes) Concerned(work *match.Work) map[match.Item]bool {
	rows := lists.Map(slices.Concat(c.gone, c.added), func(r row) match.Record { return r.record })
	concerned := map[match.Item]bool{}
	for _, items := range itemsWith(work, rows...) {
		for _, it := range items {
			concerned[it] = concerned[it] || len(items) < work.Len()
		}
	}
	return concerned
}
