package sent

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
)

func tallyOf(ids ...string) *Tally {
	calls := New()
	for _, id := range ids {
		calls.Add(Call{ID: id})
	}
	return calls.Tally()
}

func texts(t *Tally, numbers []Number) (all []string) {
	for _, n := range numbers {
		all = append(all, t.IDs[n].Text)
	}
	return all
}

func TestFind(t *testing.T) {
	t.Parallel()
	value := func(text string) log.Record { return log.Record{Value: []byte(text)} }
	tally := tallyOf("order-1", "order-12", "der-1", "x", "a rather long id")
	for name, row := range map[string]struct {
		record log.Record
		want   string
	}{
		"the whole value":        {value("order-1"), "order-1"},
		"in JSON":                {value(`{"id":"order-12"}`), "order-12"},
		"in binary data":         {value("\x0a\x07order-1\x10\xff"), "order-1"},
		"at the end":             {value("it is x"), "x"},
		"in the key":             {log.Record{Key: []byte("order-12")}, "order-12"},
		"in a header":            {log.Record{Headers: []log.Header{{Key: "id", Value: []byte("a rather long id")}}}, "a rather long id"},
		"in a header's name":     {log.Record{Headers: []log.Header{{Key: "order-1"}}}, "order-1"},
		"twice":                  {log.Record{Key: []byte("order-1"), Value: []byte("order-1 order-1")}, "order-1"},
		"several":                {value("order-12,order-1"), "order-1,order-12"},
		"a part, also by itself": {value("order-12 reader-1"), "order-12,der-1"},
		"cut off":                {value("a rather long i"), ""},
		"a tombstone":            {log.Record{}, ""},
	} {
		if got := strings.Join(texts(tally, tally.Find(&row.record)), ","); got != row.want {
			t.Errorf("%s: found %q, want %q", name, got, row.want)
		}
	}
}

func TestFindNumbers(t *testing.T) {
	t.Parallel()
	tally := tallyOf("12", "99", "1002", "2026")
	for text, want := range map[string]string{
		`{"id":1002,"at":1798610023456}`:    "1002",
		"11002 10020 100099":                "",
		"\x00\x00\x00\x00\x08{\"at\":1234}": "",
		"\x0a\x0aorder-1002\x30\x01":        "1002",
		"2026-12-01":                        "",
		"Sat, 12 Dec 2026 12:00:00 GMT":     "",
		"order-099":                         "99",
		"12,99.1002:2026":                   "12,99,1002,2026",
		"2026-12-30T12:12:12.001002Z 99":    "99",
		"2026-12-30 01:02:03 +1002":         "",
		"1798610000.1002":                   "",
		"\x0a\x041002\x30\x01":              "1002", // protobuf, before its field 6
		"\x0a\x06o-1002\x32\x01x":           "1002",
		"7\x0810022":                        "1002", // Avro
		"\x0a\x0d1798610023456":             "",
	} {
		if got := strings.Join(texts(tally, tally.Find(&log.Record{Value: []byte(text)})), ","); got != want {
			t.Errorf("%q: found %q, want %q", text, got, want)
		}
	}
}

// FuzzFind compares the index with the definition: an id counts where no longer one covers it.
func FuzzFind(f *testing.F) {
	f.Add("ab,abc,bc,cab", "abcabxbc")
	f.Add("0123456789,012345678", "0123456780123456789")
	f.Fuzz(func(t *testing.T, list, text string) {
		ids := strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
		isAt := func(at int, id string) bool {
			return strings.HasPrefix(text[at:], id) && !isPartOfNumber([]byte(text), at, at+len(id))
		}
		covered := func(at int, id string) bool {
			return slices.ContainsFunc(ids, func(longer string) bool {
				for from := max(at+len(id)-len(longer), 0); from <= at; from++ {
					if len(longer) > len(id) && isAt(from, longer) {
						return true
					}
				}
				return false
			})
		}
		var want []string
		for _, id := range ids {
			for at := range len(text) {
				if isAt(at, id) && !covered(at, id) && !slices.Contains(want, id) {
					want = append(want, id)
				}
			}
		}
		tally := tallyOf(ids...)
		if got := texts(tally, tally.Find(&log.Record{Value: []byte(text)})); !slices.Equal(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	})
}

func TestOrder(t *testing.T) {
	t.Parallel()
	// "a" is a call for the id a, "a!" one with an error, "a'" one of another caller, and "a<" one that was made before the
	// last step. "A" stores the record, and "A?" does so unnoticed. "|" is a new leader, which has none of the records.
	for script, want := range map[string]string{
		"a b A B":         "",
		"a b B A":         "a",
		"a B b A":         "a",
		"a b c C A B":     "ab",
		"a b c B A C":     "a",
		"B A a b":         "", // results that were collected in another order
		"B a A b":         "",
		"a b' B A":        "",
		"a! b B A":        "",
		"a b! B A":        "",
		"a! a b B A":      "",
		"a b B A A":       "", // It is reported as duplicated.
		"a b B A B":       "a",
		"a b B? A?":       "",
		"a b B? A":        "a",
		"c C B a< b A":    "a",
		"c C a b | B A":   "a",
		"c C | B a b A":   "",
		"a c b C B A":     "a",
		"a c b B C? A? D": "ac",
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := reordered(script); got != want {
				t.Errorf("%s: %q are reordered, want %q", script, got, want)
			}
		})
	}
}

func TestOrderOfLateCalls(t *testing.T) {
	t.Parallel()
	// The scripts are those of TestOrder. "ab" means that a is stored behind b.
	for script, want := range map[string]string{
		"A B a b":     "",
		"B A a b":     "ab",
		"A C B a b c": "bc",
		"B A a b'":    "",
		"B A a! b":    "",
		"A B A a b":   "",
	} {
		got, tally := "", play(script)
		for _, id := range tally.IDs {
			if id.Behind > 0 {
				got += id.Text + tally.IDs[id.Behind].Text
			}
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestSeedsAndIDsOfOneRecordHaveNoOrder(t *testing.T) {
	t.Parallel()
	tally := tallyOf("a", "b", "c", "d")
	tally.Count(log.PartitionID{}, 0, []log.Record{{Value: []byte("d")}}, true)
	tally.Count(log.PartitionID{}, 0, []log.Record{{Offset: 1, Value: []byte("c b")}}, false)
	tally.Count(log.PartitionID{}, 0, []log.Record{{Offset: 2, Value: []byte("a")}}, true)
	tally.Finish()
	for _, id := range tally.IDs {
		if id.Copies != 1 || id.Behind > 0 {
			t.Errorf("got %+v, want one copy that is behind none", id)
		}
	}
}

func play(script string) *Tally {
	calls := New()
	var records []log.Record
	epoch := int32(0)
	for step := range strings.FieldsSeq(script) {
		id := strings.ToLower(step[:1])
		if strings.Contains(script, "<") {
			time.Sleep(time.Second)
		}
		switch {
		case step == "|":
			epoch++
			records = nil
		case id != step[:1]:
			if !strings.HasSuffix(step, "?") {
				calls.NoteStored(log.PartitionID{}, Position{epoch, int64(len(records))})
			}
			records = append(records, log.Record{Offset: int64(len(records)), Value: []byte(id)})
		default:
			made := Call{ID: id, Failed: strings.HasSuffix(step, "!"), Caller: int64(strings.Count(step, "'"))}
			if strings.HasSuffix(step, "<") {
				made.TimeUs = time.Now().Add(-1500 * time.Millisecond).UnixMicro()
			}
			calls.Add(made)
		}
	}
	tally := calls.Tally()
	tally.Count(log.PartitionID{}, epoch, records, false)
	tally.Finish()
	return tally
}

func reordered(script string) (ids string) {
	for _, id := range play(script).IDs {
		if id.Reordered {
			ids += id.Text
		}
	}
	return ids
}

func TestGoroutinesAreToldApart(t *testing.T) {
	t.Parallel()
	numbers := make(chan int64)
	go func() { numbers <- Goroutine() }()
	if own, other, again := Goroutine(), <-numbers, Goroutine(); own == other || own != again {
		t.Errorf("one goroutine has the numbers %d and %d, and another one has %d", own, again, other)
	}
}
