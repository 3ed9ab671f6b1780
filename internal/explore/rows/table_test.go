package rows

import (
	"fmt"
	"math"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
)

func lines(texts ...string) match.Records {
	var all match.Recorder
	for _, text := range texts {
		all.Add(match.Record{Value: text})
	}
	return all.Records()
}

func learn(runs ...match.Records) *Table {
	return Learn(match.Learn(match.NewWork(), runs, match.Lines, false), runs)
}

func TestChangedColumn(t *testing.T) {
	t.Parallel()
	// first and second are a row in the runs without faults. want is "" if the row has not changed.
	for name, c := range map[string]struct{ first, second, run, want string }{
		"between bars":               {"a|x y|1", "a|x y|1", "a|x y|2", "column 3"},
		"between tabs":               {"a\tx, y\t1", "a\tx, y\t1", "a\tx, y\t2", "column 3"},
		"between spaces":             {"a x 1", "a x 1", "a y 1", "column 2"},
		"in JSON":                    {`{"id":"a","sum":1}`, `{"id":"a","sum":1}`, `{"id":"a","sum":2}`, `the column "sum"`},
		"a sign":                     {"a|5", "a|5", "a|-5", "column 2"},
		"a random sign":              {"a|5", "a|6", "a|-7", ""},
		"a random sign of an id":     {"a|4812345678123", "a|7723456789456", "a|-5534567890789", ""},
		"a cent of millions":         {"a|12345678.01", "a|12345678.01", "a|12345678.02", "column 2"},
		"a cent of billions":         {"a|912345678901.01", "a|912345678901.01", "a|912345678901.02", "column 2"},
		"a long integer under an id": {"a|x1234567", "a|y1234567", "a|50000000", "column 2"},
		"rounding":                   {"a|347.03", "a|347.03", "a|347.03000000000003", ""},
		"amounts that cancel out":    {"a|0.4", "a|0.4", "a|0.400000000001", ""},
		"rounding near zero":         {"a|0.0", "a|0.0", "a|-5.551115123125783e-17", ""},
		"a long id":                  {"a|12345678901234567", "a|12345678901234567", "a|12345678901234568", "column 2"},
		"an id like a float":         {"a|12e30", "a|12e30", "a|120e29", "column 2"},
		"such an id after a dash":    {"a|-12e30", "a|-12e30", "a|-120e29", "column 2"},
		"a time that varies":         {"a|08:10:01|1", "a|08:10:02|1", "a|08:11:00|1", ""},
		"a time that does not":       {"a|08:10:01|1", "a|08:10:01|1", "a|08:11:00|1", "column 2"},
		"an empty time":              {"a|08:10:01|1", "a|08:10:02|1", "a||1", "column 2"},
		"beside a random word":       {"a|x1 paid", "a|x2 paid", "a|x3 new", "column 2"},
		"in another column":          {"a|x|", "a|x|", "a||x", "column 3"},
		"many random columns":        {"a|1|1|1|1|1", "a|2|2|2|2|2", "a|3|3|3|3|3", ""},
		"a long total under an id":   {"a|x1234567", "a|y1234567", "a|1234.5678", "column 2"},
		"a status under an id":       {"a|x1234567", "a|y1234567", "a|failed", "column 2"},
		"a set in a new order":       {"a|x,y,z", "a|y,x,z", "a|z,y,x", ""},
		"a set with a new word":      {"a|x,y,z", "a|y,x,z", "a|w,y,z", "column 2"},
		"a list in a new order":      {"a|x,y,z", "a|x,y,z", "a|z,y,x", "column 2"},
		"binary":                     {"\x01a\x02", "\x01a\x02", "\x01a\x03", "column 1"},
		"a total under a numeric id": {"a|12345678", "a|23456789", "a|5", "column 2"},
		"leading zeros":              {"a|007", "a|007", "a|7", "column 2"},
	} {
		changes := learn(lines(c.first), lines(c.second)).Changes(lines(c.run))
		if changes.Column() != c.want || changes.Empty() != (c.want == "") {
			t.Errorf("%s: got %q, as the output %v; want %q", name, changes.Column(), changes, c.want)
		}
	}
}

func TestChangedRowIsShownBesideItsUsualOne(t *testing.T) {
	t.Parallel()
	keyed := func(first, second string) match.Records {
		var all match.Recorder
		all.Add(match.Record{Key: "b", Value: second})
		all.Add(match.Record{Key: "a", Value: first})
		return all.Records()
	}
	runs := []match.Records{keyed("1 x", "2 y"), keyed("1 x", "2 y")}
	table := Learn(match.Learn(match.NewWork(), runs, match.Table, false), runs)
	if got, want := table.Changes(keyed("2 y", "1 x")).String(), `has "1 x" instead of "2 y" for the key "b"`; got != want {
		t.Errorf("the output %s, want %s", got, want)
	}
}

func TestOnlySerialIDsMayBeRenumbered(t *testing.T) {
	t.Parallel()
	usual := lines("a|1|5", "b|2|5")
	for row, want := range map[string]bool{"b|3|5": true, "b|2|6": false, "b|3|6": false, "c|2|5": false} {
		if got := learn(usual, usual).MayBeRenumbered(lines("a|1|5", row)); got != want {
			t.Errorf("%s: got %v", row, got)
		}
	}
}

func TestWeightsAddUpInSpiteOfSerialIDs(t *testing.T) {
	t.Parallel()
	table := learn(lines("1|a|30", "2|b|10"), lines("1|a|30", "2|b|10"))
	both := table.Changes(lines("1|b|10", "2|a|5"))
	first, second := table.Changes(lines("1|b|10", "3|a|20")), table.Changes(lines("1|a|15", "2|b|10"))
	if sum, whole := both.Weight(first)+both.Weight(second), both.Weight(both); math.Abs(sum-whole) > 1e-9 || whole == 0 {
		t.Errorf("the parts weigh %v, and the whole %v", sum, whole)
	}
}

func TestWeightsOfATotalAddUp(t *testing.T) {
	t.Parallel()
	for _, row := range []string{"%d|a", "a|%d|7", "a|nan|%d", "a|500000%02d", "a|90000000000000000%02d"} {
		total := func(n int) match.Records { return lines(fmt.Sprintf(row, n)) }
		table := learn(total(30), total(30))
		both := table.Changes(total(5))
		sum, whole := both.Weight(table.Changes(total(20)))+both.Weight(table.Changes(total(15))), both.Weight(both)
		if math.Abs(sum-whole) > 1e-9 || whole == 0 || math.IsNaN(whole) {
			t.Errorf("%s: the parts weigh %v, and the whole %v", row, sum, whole)
		}
	}
}

func TestWordOfAllInputHidesNoConcernedRecord(t *testing.T) {
	t.Parallel()
	work := match.NewWork(match.Source{Topic: "in", Records: lines("bill ann today", "bill joe today", "bill sue today")})
	changes := learn(lines()).Changes(lines("bill|ann|today", "bill|joe|today"))
	if got := changes.Concerned(work); !got[0] || !got[1] || got[2] {
		t.Errorf("got %v, want the first two records", got)
	}
}

func TestOneRunDoesNotShowWhichTimesVary(t *testing.T) {
	t.Parallel()
	if changes := learn(lines("a|08:10:01")).Changes(lines("a|08:10:02")); !changes.Empty() {
		t.Errorf("the output %v", changes)
	}
}

func TestManyTablesMayHaveRandomColumns(t *testing.T) {
	t.Parallel()
	tables := func(id string) match.Records { return lines(id, "a|"+id, "b||"+id, "c|||"+id, "d||||"+id) }
	if table := learn(tables("x1"), tables("x2")); table == nil || !table.Changes(tables("x3")).Empty() {
		t.Error("the random columns are not left out")
	}
}

func TestRowsThatNeverAgreeAreNotCompared(t *testing.T) {
	t.Parallel()
	if learn(lines("a|some words"), lines("a|a few more words")) != nil {
		t.Error("there is a table")
	}
}

func FuzzRows(f *testing.F) {
	for _, text := range []string{"a|-1.5e3|", `{"a": null}`, "\x00\x00\x00\x00\x00\x00\x00\x09", " é  ü\t"} {
		f.Add(text, "a|1")
	}
	f.Fuzz(func(t *testing.T, usual, other string) {
		table := learn(lines(usual), lines(usual))
		if changes := table.Changes(lines(usual, usual)); !changes.Empty() {
			t.Errorf("the same row %v", changes)
		}
		changes := table.Changes(lines(other))
		changes.Column()
		changes.Weight(changes)
		table.Variation(lines(other))
	})
}
