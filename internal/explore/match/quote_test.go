package match

import (
	"strings"
	"testing"
)

// list makes records, each written as "value" or "key=value".
func list(texts ...string) Records {
	var all Recorder
	for _, text := range texts {
		r := Record{Value: text}
		if key, value, has := strings.Cut(text, "="); has {
			r = Record{Key: key, Value: value}
		}
		all.Add(r)
	}
	return all.Records()
}

func TestShowQuotesWhatIdentifiesARecord(t *testing.T) {
	t.Parallel()
	work := NewWork(Source{"in", list("o-1 lamp", "order 7", "order 8")})
	long := strings.Repeat(".", shortQuote)
	// first and second are a record in two runs without faults.
	for name, c := range map[string]struct{ first, second, want string }{
		"all of a short record":         {"bill o-1", "bill o-1", `"bill o-1"`},
		"the marker of a long one":      {"o-1 " + long, "o-1 " + long, `"o-1"…`},
		"the marker of one that varies": {"o-1 x1", "o-1 x2", `"o-1"…`},
		"an id before a word":           {"lamp o-1 x1", "lamp o-1 x2", `…"o-1"…`},
		"a number with its label":       {"x1 order 7 order", "x2 order 7 order", `…"order 7"…`},
		"a label of the same field":     {"order=x1 order 7", "order=x2 order 7", `…"order 7"`},
		"a word without a label":        {"a lamp x1", "a lamp x2", `…"lamp"…`},
		"stable words":                  {"k=paid x1", "k=paid x2", `"paid *" with the key "k"`},
		"a random word and a random id": {"paid red x1", "paid blue x2", `"paid * *"`},
		"an id like a random word":      {"red red1", "blue red1", `"* red1"`},
		"a time that has not varied":    {"paid 12:00", "paid 12:00", `"paid 12:00"`},
		"the key of random bytes":       {"k=\x01\x02", "k=\x01\x03", `a record with the key "k"`},
		"bytes that do not vary":        {"k=\x01\x02", "k=\x01\x02", `"\x01\x02" with the key "k"`},
		"random bytes without a key":    {"\x01 invoice number1", "\x01 invoice number2", `"\x01 invoice number1"`},
		"JSON without backslashes":      {`{"a":"b"}`, `{"a":"b"}`, "`" + `{"a":"b"}` + "`"},
	} {
		p := Learn(work, []Records{list(c.first), list(c.second)}, Log, false)
		if got := p.Show(p.Records.At(0), NoItem); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestContrastShowsShortRecordsWhole(t *testing.T) {
	t.Parallel()
	start := strings.Repeat("x", shortQuote)
	for want, records := range map[string]Records{
		`"1" with the key "a" instead of "1" with the key "b"`: list("a=1", "b=1"),
		`"` + start + `1" instead of "` + start + `2"`:         list(start+"1", start+"2"),
	} {
		if got := Contrast(records.At(0), records.At(1)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestWhichRecordsAreAlike(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		records Records
		want    bool
	}{
		"binary values of one key and length": {list("k=\x00\x01", "k=\x00\x02"), true},
		"binary values without a key":         {list("\x00\x01", "\x00\x02"), false},
	} {
		if got := c.records.Alike(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
