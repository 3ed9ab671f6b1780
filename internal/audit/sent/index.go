package sent

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// index finds ids in records. Its cost for each byte does not depend on the number of ids.
type index struct {
	numbers  map[string]Number
	lengths  []int // of the ids, the longest first
	shortest int
	// The following rule out most places at a small part of the cost of the map. alphabet has the bytes of all ids, and
	// firstBytes those with which one begins. prefixes has a bit for the hash of the first prefixBytes of each id.
	alphabet, firstBytes [256]bool
	prefixes             []uint64
	prefixBytes          int
}

// newIndex returns an index of ids, none of which is empty.
func newIndex(numbers map[string]Number, ids []ID) *index {
	x := &index{numbers: numbers, prefixes: make([]uint64, 1<<bits.Len(uint(len(ids)/4))), shortest: math.MaxInt}
	for _, id := range ids {
		if !slices.Contains(x.lengths, len(id.Text)) {
			x.lengths = append(x.lengths, len(id.Text))
		}
		x.shortest = min(x.shortest, len(id.Text))
	}
	x.prefixBytes = min(x.shortest, 8)
	slices.Sort(x.lengths)
	slices.Reverse(x.lengths)
	for _, id := range ids {
		for i := range len(id.Text) {
			x.alphabet[id.Text[i]] = true
		}
		x.firstBytes[id.Text[0]] = true
		word, bit := x.prefixBit([]byte(id.Text[:x.prefixBytes]))
		*word |= bit
	}
	return x
}

// prefixBit returns the bit for the beginning of a text, which has at least prefixBytes.
func (x *index) prefixBit(text []byte) (word *uint64, bit uint64) {
	if len(text) < 8 {
		var padded [8]byte
		copy(padded[:], text)
		text = padded[:]
	}
	prefix := binary.BigEndian.Uint64(text) >> (64 - 8*x.prefixBytes)
	high, low := bits.Mul64(prefix, 0x9e3779b97f4a7c15)
	hash := high ^ low
	return &x.prefixes[(hash>>6)&uint64(len(x.prefixes)-1)], 1 << (hash & 63)
}

// inRecord appends the ids that a record contains to an empty slice, each once, in the order of their first calls.
func (x *index) inRecord(found []Number, r *log.Record) []Number {
	found = x.inText(found, r.Key)
	found = x.inText(found, r.Value)
	for _, h := range r.Headers {
		found = x.inText(found, []byte(h.Key))
		found = x.inText(found, h.Value)
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// inText appends the ids that a text contains. It looks for words that have only bytes of ids, and are long enough for one.
// Each of them covers one of the places that it probes.
func (x *index) inText(found []Number, text []byte) []Number {
	for probe := x.shortest - 1; probe < len(text); probe += x.shortest {
		if !x.alphabet[text[probe]] {
			continue
		}
		start := probe
		for start > 0 && x.alphabet[text[start-1]] {
			start--
		}
		for probe < len(text) && x.alphabet[text[probe]] {
			probe++
		}
		found = x.inWord(found, text, start, probe)
	}
	return found
}

// inWord appends the ids in text[from:to], except where one is a part of a longer id or of a number.
func (x *index) inWord(found []Number, text []byte, from, to int) []Number {
	covered := 0 // the end of the last id that was found
	for at := from; at+x.shortest <= to; at++ {
		if !x.firstBytes[text[at]] {
			continue
		}
		if word, bit := x.prefixBit(text[at:]); *word&bit == 0 {
			continue
		}
		for _, length := range x.lengths {
			end := at + length
			if end > to || end <= covered {
				continue
			}
			if number, known := x.numbers[string(text[at:end])]; known && !isPartOfNumber(text, at, end) {
				found = append(found, number)
				covered = end
			}
		}
	}
	return found
}
