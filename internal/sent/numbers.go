package sent

import (
	"bytes"
	"regexp"
	"slices"
)

// surroundings is how many bytes on each side of an id can show that it is a part of a number.
const surroundings = 40

// timestamp matches the forms of a time that have several groups of digits: ISO 8601, and Unix seconds with a fraction.
var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?( ?[+-]\d\d:?\d\d)?|\b\d{10}\.\d+`)

// isPartOfNumber reports whether text[from:to] has only digits, and belongs to a longer number or to a timestamp.
func isPartOfNumber(text []byte, from, to int) bool {
	if slices.ContainsFunc(text[from:to], func(b byte) bool { return !isDigit(b) }) {
		return false
	}
	start, end := max(from-surroundings, 0), min(to+surroundings, len(text))
	before, after := text[start:from], text[to:end]
	if endsWithLength(before, to-from) {
		return false
	}
	unpadded := bytes.TrimRight(before, "0")
	if len(unpadded) > 0 && isDigit(unpadded[len(unpadded)-1]) {
		return true
	}
	// In binary data, a digit can begin the next field: protobuf's tags for the fields 6 and 7 are digits.
	if len(after) > 0 && isDigit(after[0]) && !slices.ContainsFunc(before, isBinary) {
		return true
	}
	covers := func(match []int) bool { return start+match[0] <= from && to <= start+match[1] }
	return slices.ContainsFunc(timestamp.FindAllIndex(text[start:end], -1), covers)
}

// endsWithLength reports whether the last byte is a length as protobuf writes it, or doubled as Avro does.
func endsWithLength(text []byte, length int) bool {
	if len(text) == 0 {
		return false
	}
	last := int(text[len(text)-1])
	return last == length || last == 2*length
}

func isDigit(b byte) bool  { return b >= '0' && b <= '9' }
func isBinary(b byte) bool { return b < ' ' && b != '\t' && b != '\n' && b != '\r' }
