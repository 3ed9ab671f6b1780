package match

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// The bytes that are shown of a value: in a list, and alone.
const (
	shortQuote = 40
	longQuote  = 100
)

// excerpt quotes a text. Of a long one it shows length bytes, from an index on.
func excerpt(text string, from, length int) string {
	from = max(0, min(from, len(text)-length))
	return span(text, from, min(len(text), from+length))
}

// span quotes a part of a text, and marks what it leaves out.
func span(text string, from, to int) string {
	for from > 0 && !utf8.RuneStart(text[from]) && utf8.ValidString(text) {
		from--
	}
	for to < len(text) && !utf8.RuneStart(text[to]) && utf8.ValidString(text) {
		to++
	}
	quoted := strconv.Quote(text[from:to])
	if strings.Contains(text[from:to], `"`) { // as in JSON
		quoted = fmt.Sprintf("%#q", text[from:to])
	}
	if from > 0 {
		quoted = "…" + quoted
	}
	if to < len(text) {
		quoted += "…"
	}
	return quoted
}

// Quote shows the value of a record, and its key if it has one.
func (r Record) Quote() string { return excerpt(r.Text(), 0, longQuote) + r.quoteKey("with") }

func (r Record) quoteKey(preposition string) string {
	if r.Key == "" {
		return ""
	}
	return " " + preposition + " the key " + excerpt(r.Key, 0, shortQuote)
}

// Contrast quotes two records where they first differ.
func Contrast(got, want Record) string {
	if got.Key != want.Key {
		return got.Quote() + " instead of " + want.Quote()
	}
	a, b := got.Text(), want.Text()
	if max(len(a), len(b)) <= longQuote {
		return span(a, 0, len(a)) + " instead of " + span(b, 0, len(b)) + want.quoteKey("for")
	}
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	from := same - shortQuote/2
	return excerpt(a, from, shortQuote) + " instead of " + excerpt(b, from, shortQuote) + want.quoteKey("for")
}

// Lack describes a missing record, and shows one that may stand for it. It completes a sentence about the output.
func (d *Difference) Lack(g Gap) string {
	want := d.pattern.RecordOf(g.Item)
	if d.unknown == nil {
		return "lacks " + want.Quote()
	}
	return "has " + Contrast(*d.unknown, want)
}

// Show quotes the part of a record that identifies an item, or any item for NoItem. It leaves out what was different in
// another run.
func (p *Pattern) Show(r Record, it Item) string {
	f := finder{Pattern: p}
	hits := f.markers(r)
	whole := p.Exact && !isBatch(hits)
	hits = slices.DeleteFunc(hits, func(h hit) bool { return it != NoItem && h.item != it })
	switch {
	case len(hits) > 0:
		return f.quoteWord(r, slices.MinFunc(hits, clearer).word, whole)
	case !p.Exact && r.IsBinary() && r.Key != "":
		return "a record" + r.quoteKey("with")
	case !p.Exact && !r.IsBinary() && len(p.stable) > 0:
		r.Value = masked(r, func(w word) bool { return !index(p.stable).has(w.hash) })
	}
	return r.Quote()
}

// quoteWord quotes a word of the record that was searched last. With whole, it quotes all of a short field.
func (f *finder) quoteWord(r Record, marker word, whole bool) string {
	text := r.field(marker.field)
	from, to := marker.at, marker.at+len(marker.text)
	for _, w := range f.words { // a number needs its label
		if marker.number && w.field == marker.field && w.at < marker.at && w.bare == marker.label {
			from = w.at
		}
	}
	if whole && len(text) <= shortQuote {
		from, to = 0, len(text)
	}
	return [...]string{"", "the key ", "the header "}[marker.field] + span(text, from, to)
}

// Example quotes the marker of the first item, or returns "" if there are no markers.
func (p *Pattern) Example() string {
	first := NoItem
	for _, s := range p.fingerprints {
		if s.rank != wholeRecord && (first == NoItem || s.item < first) {
			first = s.item
		}
	}
	if first == NoItem {
		return ""
	}
	return p.Show(p.RecordOf(first), first)
}
