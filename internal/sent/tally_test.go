package sent

import (
	"slices"
	"strings"
	"sync"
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

// FuzzFind compares the index with the definition: an id counts where no longer one covers it.
func FuzzFind(f *testing.F) {
	f.Add("ab,abc,bc,cab", "abcabxbc")
	f.Add("0123456789,012345678", "0123456780123456789")
	f.Fuzz(func(t *testing.T, list, text string) {
		ids := strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
		covered := func(at int, id string) bool {
			return slices.ContainsFunc(ids, func(longer string) bool {
				around := text[max(at+len(id)-len(longer), 0):min(at+len(longer), len(text))]
				return len(longer) > len(id) && strings.Contains(around, longer)
			})
		}
		var want []string
		for _, id := range ids {
			for at := range len(text) {
				if strings.HasPrefix(text[at:], id) && !covered(at, id) && !slices.Contains(want, id) {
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

func reordered(script string) (ids string) {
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
	tally.Count(log.PartitionID{}, epoch, records)
	tally.CheckOrder()
	for _, id := range tally.IDs {
		if id.Reordered {
			ids += id.Text
		}
	}
	return ids
}

func TestGoroutinesAreToldApart(t *testing.T) {
	t.Parallel()
	calls := New()
	var running, finished sync.WaitGroup
	finished.Add(4)
	for _, id := range []string{"a", "b", "c", "d"} {
		running.Go(func() {
			for range exactCalls + 10*lookUpEvery {
				calls.Add(Call{ID: id, Caller: ThisGoroutine})
			}
			finished.Done()
			finished.Wait() // so that no other one gets its stack
		})
	}
	running.Wait()
	ids := map[int64]string{}
	for _, made := range calls.calls {
		if other, known := ids[made.caller]; known && other != made.id {
			t.Fatalf("%s and %s have the same caller", made.id, other)
		}
		ids[made.caller] = made.id
	}
	if len(ids) != 4 {
		t.Errorf("the callers are %v, want one for each goroutine", ids)
	}
}

// A goroutine for each record often has the stack of the last one.
func TestGoroutinesThatFollowEachOther(t *testing.T) {
	t.Parallel()
	calls := New()
	callers := map[int64]bool{}
	const goroutines = 200
	for i := range goroutines {
		var running sync.WaitGroup
		running.Go(func() {
			for range 1 + i%2*150 {
				calls.Add(Call{ID: "a", Caller: ThisGoroutine})
			}
		})
		running.Wait()
		callers[calls.calls[len(calls.calls)-1].caller] = true
	}
	if len(callers) != goroutines {
		t.Errorf("%d goroutines count as %d", goroutines, len(callers))
	}
}
