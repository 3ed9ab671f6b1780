package match

import (
	"encoding/binary"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// field is a part of a record.
type field uint8

const (
	inValue field = iota
	inKey
	inHeaders
)

func (r Record) field(f field) string { return [...]string{r.Text(), r.Key, r.Headers}[f] }

// IsBinary reports whether the value is no text.
func (r Record) IsBinary() bool { return isBinary(r.Text()) }

// Text returns the value. Serializers of the JVM write a long as eight bytes, which Text returns as digits.
func (r Record) Text() string {
	if len(r.Value) == 8 && r.Value[0] == 0 {
		return strconv.FormatUint(binary.BigEndian.Uint64([]byte(r.Value)), 10)
	}
	return r.Value
}

// word is a run of letters and digits, such as "lamp", or several joined ones, such as "bill-o-101". Case does not matter.
type word struct {
	text  string
	field field
	at    int // where text begins in its field
	// part is set if the word is a part of a longer one, as "o-101" is of "bill-o-101".
	part   bool
	number bool
	// bare is the hash of the text. For a number, hash also covers its label, which is the last word before it. So
	// "order 3" and "attempt 3" have different words.
	bare, hash, label uint64
}

const (
	digits  = "0123456789"
	joiners = "-_.:@+"
	// A word with more than mostParts parts, such as a UUID, only has the parts that are too long to be there by chance.
	mostParts = 4
	longPart  = 8
)

// clock matches the words that begin with a date, a time of day, or the seconds since 1970 or finer, from 2020 on.
var clock = regexp.MustCompile(`^(\d{4}-\d\d-\d\d|\d\d:\d\d|(1[6-9]|2\d)\d{8}(\d{3}){0,3}(\.\d+)?$)`)

// isClock reports whether a word may differ in the next run, even if it has not differed so far.
func (w word) isClock() bool {
	const epochDigits = 10
	mayBe := len(w.text) >= epochDigits || strings.Contains(w.text, ":") // the pattern is slow
	return mayBe && clock.MatchString(w.text)
}

// isID reports whether a word has a digit.
func (w word) isID() bool { return strings.ContainsAny(w.text, digits) }

// series returns a hash that is equal for "order-1" and "order-2", and for all numbers with one label.
func (w word) series() uint64 {
	if w.number {
		return w.label
	}
	return hashOf(strings.TrimRight(w.text, digits))
}

// hashOf is FNV-1a without regard to case.
func hashOf(text string) uint64 {
	hash := uint64(14695981039346656037)
	for _, c := range []byte(text) {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		hash = (hash ^ uint64(c)) * 1099511628211
	}
	return hash
}

// combine returns a hash for two hashes in their order.
func combine(first, second uint64) uint64 {
	hash := (first ^ first>>29) * 0x9e3779b97f4a7c15
	return (hash ^ hash>>32 ^ second) * 0xbf58476d1ce4e5b9
}

// words appends the words of a record to a list.
func (r Record) words(list []word) []word {
	for _, f := range [...]field{inValue, inKey, inHeaders} {
		s := scanner{text: r.field(f), field: f, words: list}
		if f == inKey {
			s.label = hashOf("key")
		}
		s.binary = isBinary(s.text)
		s.scan()
		if s.binary {
			s.scanStrings()
		}
		list = s.words
	}
	return list
}

// valueWords returns the words of the value, without their parts.
func (r Record) valueWords() []word {
	return lists.Filter(Record{Value: r.Value}.words(nil), func(w word) bool { return !w.part })
}

// Word is a whole word of a text. IsClock is set if it is a date or a time.
type Word struct {
	Text    string
	At      int
	IsClock bool
}

// WordsOf returns the words of a text, without their parts.
func WordsOf(text string) []Word {
	return lists.Map((Record{Value: text}).valueWords(), func(w word) Word { return Word{w.text, w.at, w.isClock()} })
}

// scanner finds the words of one field.
type scanner struct {
	text   string
	field  field
	binary bool
	label  uint64 // the hash of the last word that is no number, or 0
	words  []word
}

func (s *scanner) isLetter(i int) bool {
	if i < 0 || i >= len(s.text) {
		return false
	}
	c := s.text[i]
	if c >= utf8.RuneSelf {
		return !s.binary
	}
	return ('0' <= c && c <= '9') || ('a' <= c|0x20 && c|0x20 <= 'z')
}

// inWord reports whether a byte belongs to a word.
func (s *scanner) inWord(i int) bool {
	return s.isLetter(i) || (s.isLetter(i-1) && s.isLetter(i+1) && strings.IndexByte(joiners, s.text[i]) >= 0)
}

func (s *scanner) scan() {
	for from := 0; from < len(s.text); from++ {
		to := from
		for s.inWord(to) {
			to++
		}
		if to > from && (!s.binary || s.isText(from, to)) {
			whole := s.add(from, to, false)
			if !whole.number {
				s.addParts(from, to)
			}
		}
		from = to
	}
}

func (s *scanner) add(from, to int, part bool) word {
	w := word{text: s.text[from:to], field: s.field, at: from, part: part}
	w.number = strings.Trim(w.text, digits+".:") == ""
	w.bare = hashOf(w.text)
	w.hash = w.bare
	if !w.number {
		s.label = w.bare
	} else if s.label != 0 {
		w.label = s.label
		w.hash = combine(s.label, w.bare)
	}
	s.words = append(s.words, w)
	return w
}

// addParts adds the parts of a word, and each sequence of them.
func (s *scanner) addParts(from, to int) {
	starts := append(make([]int, 0, mostParts+1), from)
	for i := from; i < to; i++ {
		if !s.isLetter(i) {
			starts = append(starts, i+1)
		}
	}
	parts := len(starts)
	starts = append(starts, to+1)
	for last := range parts {
		for first := max(0, last-mostParts+1); first <= last; first++ {
			begin, end := starts[first], starts[last+1]-1
			isWhole := end-begin == to-from
			isSuffix := first < last && last == parts-1
			if !isWhole && (parts <= mostParts || end-begin >= longPart || isSuffix) {
				s.add(begin, end, true)
			}
		}
	}
}
