package judge

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

func TestMarkers(t *testing.T) {
	t.Parallel()
	orders := reads("o-1 lamp", "o-2 desk", "o-3 sofa")
	numbers := reads("1", "2", "3")
	noRepeats := Rules{FailOn: []audit.Kind{audit.Redelivered}}
	tryAll(t, map[string]trial{
		"other batches":   {program: all(orders, out("o-1,o-2", "o-3")), run: out("o-1", "o-2,o-3"), want: "fine"},
		"lost in a batch": {program: all(orders, out("o-1,o-2", "o-3")), run: all(out("o-1", "o-3"), killed), want: "lost; early-commit 1 [o-1,o-2]"},
		"batches vary":    {program: all(orders, out("o-1,o-2", "o-3")), second: out("o-1,o-2,o-3"), run: all(out("o-1,o-3"), killed), want: "lost..."},
		"part of a fan":   {program: all(orders, out("bill o-1", "mail o-1", "bill o-2")), run: all(out("bill o-1", "bill o-2", "bill o-2"), killed), want: "lost; early-commit 1 [bill o-1]"},
		"one part for another": {
			program: all(orders, out("bill o-1", "mail o-1", "bill o-2")), run: all(out("bill o-1", "bill o-1", "bill o-2"), killed),
			want: `unclear: out lacks "mail o-1"`,
		},
		"a lookup names the item": {
			program: all(consumer, func(h *History) { h.Sources["cities"] = Source{Records: list("b"), Foreign: true} }),
			run:     all(out("a", "c"), killed), want: "lost; early-commit 1 [b]",
		},
		"a lookup is no work": {
			program: all(reads("x", "y"), out("a oslo", "b oslo"), func(h *History) { h.Sources["cities"] = Source{Records: list("oslo"), Foreign: true} }),
			run:     all(out("a oslo", "a oslo"), killed), want: "lost; early-commit taken-for-done 1 [b oslo]",
		},
		"ends of batches":  {program: all(orders, out("o-1 to o-1", "to o-3")), run: out("to o-2", "to o-3"), want: "unclear..."},
		"filter":           {program: all(orders, out("o-2")), run: all(out("o-2", "o-2"), killed), want: "redelivered"},
		"in a longer word": {program: all(orders, out("BILL-O-1", "BILL-O-2")), run: all(out("BILL-O-2", "BILL-O-2"), killed), want: "lost; early-commit 1 [BILL-O-1]"},
		"in a key":         {program: out("x:erase", "y:erase"), run: all(out("y:erase", "y:erase"), killed), want: "lost; marked-as-sent 1 [erase]"},
		"in a header":      {program: all(orders, out("ok #id=o-1", "ok #id=o-2")), run: all(out("ok #id=o-2", "ok #id=o-2"), killed), want: "lost..."},
		"in Avro": {
			program: all(orders, out("\x06o-1H"+id(1), "\x06o-2H"+id(2))), second: out("\x06o-1H"+id(3), "\x06o-2H"+id(4)),
			run: all(out("\x06o-2H"+id(5), "\x06o-2H"+id(6)), killed), want: "lost...",
		},
		"short in Avro":       {program: all(consumer, out("\x02a\x02", "\x02b\x04")), run: all(out("\x02b\x06", "\x02b\x08"), killed), want: "lost..."},
		"attempts":            {program: all(orders, out("o-1 attempt 1", "o-2 attempt 1")), run: out("o-1 attempt 1", "o-2 attempt 2"), want: "fine"},
		"serial with gaps":    {program: all(orders, out("1|o-1", "2|o-2", "3|o-3")), run: all(out("1|o-1", "3|o-2", "4|o-3"), killed), want: "fine"},
		"serial hides none":   {program: all(orders, out("1|o-1", "2|o-2")), run: all(out("1|o-1", "2|o-1", "3|o-2"), killed), rules: noRepeats, want: "redelivered; delivered-again..."},
		"a word of all":       {program: all(reads("x ok", "y"), out("x ok", "y ok")), run: all(out("x ok", "x ok"), killed), want: "lost; early-commit 1 [y ok]"},
		"an error instead":    {program: all(orders, out("o-1", "o-2")), run: all(out("o-1", "error"), killed), want: "lost; early-commit 1 [o-2]"},
		"a summary may vary":  {program: all(orders, out("o-1", "o-2", "o-3", "end")), run: all(out("o-1", "end", "o-2", "o-3", "end"), killed), want: "redelivered"},
		"a summary is absent": {program: all(orders, out("o-1", "o-2", "o-3", "end")), run: out("o-1", "o-2", "o-3"), want: `unclear: out lacks "end"`},

		"numbers/lost":     {program: all(numbers, out("order 1", "order 2")), run: all(out("order 1", "order 1"), killed), want: "lost; early-commit 1 [order 2]"},
		"numbers/attempts": {program: all(numbers, out("order 1 try 1", "order 2 try 1")), run: out("order 1 try 1", "order 2 try 2"), want: "fine"},
		"numbers/serial":   {program: all(numbers, out("1|order 1", "2|order 2")), run: all(out("1|order 1", "2|order 1"), killed), want: "unclear..."},
		"numbers/size":     {program: all(numbers, out("size 2 ids 1 2", "size 1 ids 3")), run: out("size 3 ids 1 2 3"), want: "unclear..."},
		"numbers/bare":     {program: all(numbers, out("1|1", "2|2", "3|3")), run: all(out("1|1", "2|1", "3|3"), killed), want: "unclear..."},

		"count/in a log":  {program: all(orders, out("1", "2", "3")), run: all(out("1", "2", "3", "4"), killed), want: `unclear: out has "4", which...`},
		"count/in rows":   {program: all(orders, wrote(Results, "n 1", "n 2", "n 3")), run: all(wrote(Results, "n 1", "n 2", "n 3", "n 4"), killed), want: "unclear..."},
		"count/compacted": {program: all(orders, out("1", "2", "3"), compacted("out")), run: all(out("1", "2", "3", "4"), killed), want: `unclear: out has "4" instead of "3"...`},
		"count/repeated":  {program: all(orders, out("1", "2", "3")), run: all(out("1", "2", "2", "3"), killed), want: "redelivered"},

		"equal input in a batch": {program: all(reads("a", "b", "a"), out("[a, b, a]")), run: all(out("[a, b]"), killed), want: "unclear..."},
	})
}

func TestOrder(t *testing.T) {
	t.Parallel()
	ordered := all(reads("x:o-1", "x:o-2", "y:o-3"), out("x:o-1", "x:o-2", "y:o-3"))
	tryAll(t, map[string]trial{
		"of one key":          {program: ordered, run: out("x:o-2", "x:o-1", "y:o-3"), want: "reordered; overtaken 1 [o-1]"},
		"of other keys":       {program: ordered, run: out("y:o-3", "x:o-1", "x:o-2"), want: "fine"},
		"of a repeat":         {program: ordered, run: all(out("x:o-1", "x:o-2", "x:o-1", "x:o-2", "y:o-3"), killed), want: "redelivered"},
		"never kept":          {program: all(ordered, out("x:o-2", "x:o-1")), run: out("y:o-3", "x:o-2", "x:o-1"), want: "fine"},
		"of a job":            {program: out("x:new", "y:new", "x:old", "y:old"), run: out("y:new", "x:old", "y:old", "x:new"), want: "reordered; overtaken 1 [new]"},
		"in a table":          {program: all(ordered, compacted("out")), run: out("x:o-2", "x:o-1", "y:o-3"), want: "lost; overtaken 1 [o-2]"},
		"without an accident": {program: ordered, run: all(out("x:o-2", "x:o-1", "y:o-3"), missed), want: "not-reached"},
	})
}

func TestWithoutMarkers(t *testing.T) {
	t.Parallel()
	hashed := all(reads("x", "y", "z"), job)
	random := all(hashed, out("r1", "r2", "r3"))
	beating := all(consumer, wrote("beats", "100"))
	status := all(consumer, wrote("status", "t:generation 1"), compacted("status"), marked("status", func(o *Output) { o.Early = 1 }))
	tryAll(t, map[string]trial{
		"hashed":              {program: hashed, run: all(out("a", "a", "c"), killed), want: "lost; early-commit taken-for-done 1 [b]"},
		"another value":       {program: hashed, run: out("a", "new", "c"), want: `unclear: out has "new" instead of "b"`},
		"one more value":      {program: hashed, run: out("a", "b", "c", "new"), want: `unclear: out has "new", which no run without faults had...`},
		"check decides":       {program: hashed, run: out("a", "new", "c"), rules: Rules{Checked: true}, want: "fine"},
		"job with another":    {program: job, run: out("a", "new"), want: `unclear: out has "new" instead of "b"`},
		"clock has moved":     {program: out("a at 12:00", "b at 12:00"), run: out("a at 12:01", "b at 12:01"), want: "fine"},
		"ids like times":      {program: all(hashed, out("1000000001", "1000000002")), run: all(out("1000000001", "1000000001"), killed), want: "lost..."},
		"stable ids":          {program: out(id(1), id(2)), run: all(out(id(2), id(2)), killed), want: "lost; marked-as-sent 1 [" + id(1) + "]"},
		"random ids":          {program: out("a "+id(1), "b "+id(2)), second: out("a "+id(3), "b "+id(4)), run: out("a "+id(5), "b "+id(6)), want: "fine"},
		"stable words":        {program: all(hashed, out("a x1", "b x2")), second: out("a x3", "b x4"), run: all(out("a x5", "a x6"), killed), want: "lost..."},
		"only a number":       {program: out("x1", "x2"), second: out("x3", "x4"), run: out("x5"), want: "lost; never-stored 1 []"},
		"a higher number":     {program: random, second: out("s1", "s2", "s3"), run: all(out("t1", "t2", "t3", "t4"), killed), want: "unclear: out has 4 records instead of 3..."},
		"a product by chance": {program: out("lamp", "desk", "desk"), second: out("desk", "sofa", "lamp"), run: out("vase", "desk", "vase"), want: "fine"},
		"a number by chance":  {program: out("temp 20", "temp 23"), second: out("temp 23", "temp 29"), run: out("temp 21", "temp 27"), want: "fine"},
		"and beside an id": {
			program: out("o-1 lamp", "o-2 desk", "o-3 desk"), second: out("o-1 desk", "o-2 lamp", "o-3 desk"), run: out("o-1 desk", "o-2 desk", "o-3 desk"), want: "fine",
		},
		"varying": {program: job, second: out("a"), run: out(), want: "fine"},
		"status":  {program: status, run: all(wrote("status", "t:generation 1", "t:generation 2"), killed), want: "fine"},
		"heartbeat of the cluster A": {
			program: all(consumer, wrote("beats", "a:1"), marked("beats", func(o *Output) { o.Unprompted = true })), run: wrote("beats"), want: "fine",
		},
		"late heartbeat": {program: beating, second: wrote("beats", "200"), run: wrote("beats", "300", "310"), want: "unclear: beats seems to have..."},
		"heartbeat": {
			program: all(beating, marked("beats", func(o *Output) { o.Unprompted = true })),
			run:     all(wrote("beats"), audited(audit.Finding{Kind: audit.Lost, Topic: "beats"})), want: "fine",
		},
	})
}

// A marker shows that a row exists, but not that it is right.
func TestChangedRows(t *testing.T) {
	t.Parallel()
	rows := func(lines ...string) change { return wrote(Results, lines...) }
	orders := reads("o-1", "o-2")
	updates := all(reads("o-1 new lamp", "o-2 new desk", "o-1 paid", "o-2 paid"), rows("o-1|lamp|paid", "o-2|desk|paid"))
	tryAll(t, map[string]trial{
		"not updated":        {program: all(orders, rows("o-1|sent", "o-2|sent")), run: rows("o-1|sent", "o-2|new"), want: `unclear: --results has "o-2|new" instead of "o-2|sent"`},
		"debited twice":      {program: all(orders, rows("o-1|70", "o-2|75")), run: all(rows("o-1|70", "o-2|50"), killed), want: "unclear..."},
		"of two items":       {program: all(orders, rows("o-1,o-2|30")), run: all(rows("o-1,o-2|60"), killed), want: "unclear..."},
		"in other batches":   {program: all(orders, rows("o-1,o-2")), run: rows("o-1", "o-2"), want: "fine"},
		"serial with gaps":   {program: all(orders, rows("1|o-1", "2|o-2")), run: all(rows("1|o-1", "4|o-2"), killed), want: "fine"},
		"random cell":        {program: all(orders, rows("o-1|17", "o-2|4")), second: rows("o-1|17", "o-2|9"), run: rows("o-1|8", "o-2|30"), want: "fine"},
		"binary":             {program: all(orders, out("x:\x06o-1\x02"), compacted("out")), run: out("x:\x06o-1\x04"), want: "unclear..."},
		"by a bad record":    {program: updates, run: all(rows("o-1|lamp|new", "o-2|desk|paid"), had(AddsBadInput)), want: "unclear..."},
		"beside dead letter": {program: updates, run: all(rows("o-2|desk|new"), wrote("dead", "o-1 new lamp")), want: "unclear..."},
		"fan-out with serial ids": {
			program: all(orders, rows("1|o-1|debit", "2|o-1|credit")), run: all(rows("1|o-1|debit", "2|o-1|debit"), killed), want: "unclear...",
		},
		"fan-out with attempts": {
			program: all(orders, out("bill o-1 try 1", "mail o-1 try 1")), run: out("bill o-1 try 2", "mail o-1 try 1"), want: "fine",
		},
		"last writer of two partitions": {
			program: all(orders, out("x:o-1", "x:o-2"), compacted("out"), func(h *History) { h.Sources["in"].Passed[1] = 0 }),
			run:     out("x:o-2", "x:o-1"), want: "unclear...",
		},
	})
}

func TestRowThatAwaitsItsUpdateIsNotComplete(t *testing.T) {
	t.Parallel()
	program := all(reads("o-1", "o-2"), wrote(Results, "o-1|sent", "o-2|sent"))
	normal := Learn(history(program))
	run := history(program, wrote(Results, "o-1|sent", "o-2|new"), committed(1))
	run.Accident.Happened = true
	if normal.Complete(&run, Rules{}) {
		t.Error("the run is complete")
	}
	if got := Judge(&run, normal, Rules{}).Outcome; got != Unfinished {
		t.Errorf("the outcome is %s", got)
	}
}

func TestFindingShowsWhatIdentifiesARecord(t *testing.T) {
	t.Parallel()
	line := func(second, order string) string {
		return "2026-03-02T09:10:" + second + " INFO [main] com.example.shop - " + order + " accepted"
	}
	normal := Learn(history(out(line("01", "order-1"), line("02", "order-2"))), history(out(line("11", "order-1"), line("12", "order-2"))))
	run := history(out(line("21", "order-1")))
	run.Accident.Happened = true
	if got := Judge(&run, normal, Rules{}).Findings[0].Quotes; !slices.Equal(got, []string{`…"order-2"…`}) {
		t.Errorf("the finding shows %s", got)
	}
}

// Compressed or encrypted values are full of short words, which must not become markers.
func TestRandomBytesAreOnlyCounted(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	opaque := func(h *History) {
		values := make([]string, 5)
		for i := range values {
			value := []byte{0xff}
			for range 100 {
				value = append(value, byte(random.Uint32()))
			}
			values[i] = string(value)
		}
		out(values...)(h)
	}
	const trials, tolerated = 200, 4 // three letters in a row may still be in all runs by chance
	alarms := 0
	for range trials {
		run := history(opaque, func(h *History) { h.Accident.Happened = true })
		if Judge(&run, Learn(history(opaque), history(opaque)), Rules{FailOn: []audit.Kind{audit.Lost}}).Outcome != Fine {
			alarms++
		}
	}
	if t.Logf("%d of %d runs are not fine", alarms, trials); alarms > tolerated {
		t.Fail()
	}
}

func TestSensitivity(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		program, second change
		want            Sensitivity
	}{
		"markers": {program: consumer, want: Sensitivity{Missing: true, Repeated: true, Replaced: true, Marker: `"a"`}},
		"number":  {program: out("x1", "x2"), second: out("x3", "x4"), want: Sensitivity{Missing: true, Repeated: true}},
		"table":   {program: all(reads("a", "a"), out("a:2"), compacted("out")), want: Sensitivity{Missing: true, Replaced: true, State: true}},
		"beside heartbeats": {
			program: all(consumer, out("a", "b", "c", "x1")), second: job,
			want: Sensitivity{Missing: true, Repeated: true, Replaced: true, OnlyMarked: true, Marker: `"a"`},
		},
		"partly": {program: all(consumer, out("a", "b", "c")), second: out("a", "b"), want: Sensitivity{Marker: `"a"`}},
	} {
		if got := Learn(history(c.program), history(c.program, c.second)).CheckSensitivity("out"); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
