package match

import "testing"

func once(Item) (least, most int) { return 1, 1 }

func TestWhatMarkersExplain(t *testing.T) {
	t.Parallel()
	// The markers of an order are plain words. Those of a row are numbers, of which one may be an amount.
	orders, rows := list("o-1", "o-2"), list("id 1 qty 5", "id 2 qty 7")
	for name, c := range map[string]struct {
		usual, run    Records
		lacks, beyond bool
	}{
		"an order is missing":            {orders, list("o-1"), true, false},
		"it may have changed":            {orders, list("o-1", "error"), true, true},
		"an unknown line beside all":     {orders, list("o-1", "o-2", "end"), false, false},
		"a row lacks one of its numbers": {rows, list("id 1 qty 10", "id 2 qty 7"), false, true},
		"one of them is repeated":        {rows, list("id 1 qty 5", "id 2 qty 7", "qty 5"), false, true},
	} {
		d := Learn(NewWork(Source{"in", c.usual}), []Records{c.usual}, Lines, false).Compare(c.run, once)
		if d.LacksMarkers() != c.lacks || d.BeyondMarkers() != c.beyond {
			t.Errorf("%s: markers are missing: %v; there is more to explain: %v", name, d.LacksMarkers(), d.BeyondMarkers())
		}
	}
}

func TestWhichWordsBecomeMarkers(t *testing.T) {
	t.Parallel()
	job, calls := NewWork(), NewWork(Source{Records: list("curl", "curl")})
	amounts := NewWork(Source{"in", list("5", "7", "9")})
	for name, c := range map[string]struct {
		work   *Work
		layout Layout
		runs   []Records
		want   bool
	}{
		"a stable part of a word":        {job, Log, []Records{list("lamp-x1", "desk-x2"), list("lamp-x3", "desk-x4")}, true},
		"a long word in binary data":     {job, Log, []Records{list("\x01 invoice", "\x01 receipt")}, true},
		"a job's number with a label":    {job, Log, []Records{list("order 1", "order 2")}, true},
		"a job's number as a key":        {job, Log, []Records{list("1=x", "2=x")}, true},
		"a job's number without a label": {job, Log, []Records{list("1", "2")}, false},
		"a service may count its calls":  {calls, Log, []Records{list("order 1", "order 2")}, false},
		"a number of the input in a log": {amounts, Log, []Records{list("x 5", "x 16")}, true},
		"in a row, it may be a total":    {amounts, Lines, []Records{list("x 5", "x 16")}, false},
	} {
		if got := Learn(c.work, c.runs, c.layout, true).HasMarkers(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhichWordsMakeUpAShape(t *testing.T) {
	t.Parallel()
	// The temperature is random, and 23 is in both runs by chance. The other words are stable.
	runs := []Records{list("t floor 1 t 20", "t floor 2 t 23"), list("t floor 1 t 23", "t floor 2 t 29")}
	p := Learn(NewWork(), runs, Log, false)
	if got, want := p.Show(p.Records.At(1), NoItem), `"t floor 2 t *"`; got != want {
		t.Errorf("the shape is %s, want %s", got, want)
	}
}

func TestOnlyALogHasAnOrder(t *testing.T) {
	t.Parallel()
	usual := list("k=a", "k=b")
	for layout, want := range map[Layout]int{Log: 1, Lines: 0} {
		p := Learn(NewWork(Source{"in", usual}), []Records{usual}, layout, false)
		if late := p.Overtaken(list("k=b", "k=a"), once); len(late) != want {
			t.Errorf("layout %d: got %v", layout, late)
		}
	}
}

func TestNumberThatVariesIsNotCompared(t *testing.T) {
	t.Parallel()
	p := Learn(NewWork(Source{"in", list("a", "b")}), []Records{list("x", "x"), list("x")}, Log, false)
	if missing := p.Compare(list("x"), once).Missing; len(missing) > 0 {
		t.Errorf("%v are missing", missing)
	}
}

func TestEqualRecordsBelongToNoItem(t *testing.T) {
	t.Parallel()
	p := Learn(NewWork(), []Records{list("x", "x")}, Log, false)
	if r, found := p.First(0, p.Records); found {
		t.Errorf("%v is taken for the first item", r)
	}
}
