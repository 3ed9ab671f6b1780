package match

import (
	"slices"
	"strings"
	"testing"
)

func TestContrastShowsTheDifference(t *testing.T) {
	t.Parallel()
	same := strings.Repeat("x", 200)
	got := Contrast(Record{Value: same + "1" + same}, Record{Value: same + "2" + same})
	if !strings.Contains(got, "x1x") || !strings.Contains(got, "x2x") {
		t.Errorf("the difference is not in %s", got)
	}
}

func TestWhichValuesAreBinary(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]bool{"a\tb\r\nc é": false, "\norder": true, "a\x01b": true, "a\xffb": true} {
		if got := (Record{Value: value}).IsBinary(); got != want {
			t.Errorf("%q: got %v", value, got)
		}
	}
}

func TestWordsInBinaryValues(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		value, word string
		want        bool
	}{
		"a long word":                       {"\xffabcdef\xff", "abcdef", true},
		"short parts that are joined":       {"\xffab-cde\xff", "ab-cde", false},
		"a string after its length":         {"\xff\x02ab\xff", "ab", true},
		"after a length that is doubled":    {"\xff\x04ab\xff", "ab", true},
		"in a string with a control byte":   {"\xff\x07abc\x1fdef\xff", "def", false},
		"in a string that is not ASCII":     {"\xff\x07abc\x7fdef\xff", "def", false},
		"a part of a short string":          {"\xff\x05ab cd\xff", "cd", false},
		"a part of a longer one":            {"\xff\x07ab cdef\xff", "ab", true},
		"its short end, before more text":   {"\xff\x07cdef abX\xff", "ab", false},
		"its number, before more text":      {"\xff\x07cde 1234\xff", "123", false},
		"its distinct end, before the next": {"\xff\x07cd wxyzX\xff", "wxyz", true},
		"a short word in printable text":    {"\xffan ab, cd\xff", "ab", true},
		"its short start, after a letter":   {"\xffAab " + strings.Repeat("x", 29), "ab", false},
		"a byte above 127 is no length":     {"\x80A" + strings.Repeat("~", 60) + "wxyzX", "wxy", false},
		"a space is no length of a number":  {"\xff 12345678901234567", "1234567890123456", false},
	} {
		words := (Record{Value: c.value}).words(nil)
		if got := slices.ContainsFunc(words, func(w word) bool { return w.text == c.word }); got != c.want {
			t.Errorf("%s: %q is a word: %v", name, c.word, got)
		}
	}
}

func TestWordsOfText(t *testing.T) {
	t.Parallel()
	want := []Word{{"Müller", 0, false}, {"1767225600000", 8, true}, {"12:00", 22, true}, {"1767", 28, false}}
	if got := WordsOf("Müller 1767225600000 12:00 1767"); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

func TestWhichRecordsShareAWord(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		record, word string
		want         bool
	}{
		"in another case":             {"LAMP", "lamp", true},
		"a part of a short word":      {"bill-o-1", "bill", true},
		"a short part of a long word": {"aa-bb-cc-dd-ee", "bb", false},
		"several short parts of it":   {"aa-bb-cc-dd-ee", "bb-cc", false},
		"its last part":               {"aa-bb-cc-dd-ee", "ee", false},
		"several parts at its end":    {"com.shop.bill.o-1", "o-1", true},
		"a long part of it":           {"aa-customer-cc-dd-ee", "customer", true},
	} {
		words := (Record{Value: c.record}).words(nil)
		if got := slices.ContainsFunc(words, func(w word) bool { return w.hash == hashOf(c.word) }); got != c.want {
			t.Errorf("%s: %q is a word of %q: %v", name, c.word, c.record, got)
		}
	}
}

func TestMentions(t *testing.T) {
	t.Parallel()
	var input Recorder
	for _, value := range []string{"b", "lamp", "7"} {
		input.Add(Record{Value: value})
	}
	work := NewWork(Source{"in", input.Records()})
	for _, c := range []struct {
		topic, value string
		want         []Item
	}{
		{"dead", "plan b failed", nil},
		{"in", "plan b failed", []Item{0}},
		{"dead", "no b, sorry", []Item{0}},
		{"dead", "id=b failed", []Item{0}},
		{"dead", "the lamp is a LAMP now", []Item{1}},
		{"dead", "attempt 7", nil},
		{"dead", "7", []Item{2}},
	} {
		if got := work.mentions(c.topic, Record{Value: c.value}); !slices.Equal(got, c.want) {
			t.Errorf("%q in %s mentions %v, want %v", c.value, c.topic, got, c.want)
		}
	}
}

func FuzzWords(f *testing.F) {
	for _, text := range []string{"bill-o-101 at 12:00", "\x0ao-103H", "a.b.c.d.e.f", "\x00\x00\x00\x00\x00\x00\x00\x09", "é-ü"} {
		f.Add(text, text)
	}
	f.Fuzz(func(t *testing.T, key, value string) {
		r := Record{Key: key, Value: value}
		for _, w := range r.words(nil) {
			if w.text == "" || !strings.HasPrefix(r.field(w.field)[w.at:], w.text) {
				t.Errorf("the word %q is not at %d", w.text, w.at)
			}
		}
		masked(r, word.isID)
		Contrast(Record{Value: key}, Record{Value: value})
	})
}
