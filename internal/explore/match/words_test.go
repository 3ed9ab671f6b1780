package match

import (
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
