package sent

import (
	"bytes"
	"regexp"
	"slices"
)

// surroundings is how many bytes on each side of an id can show that it is a part of a number.
const surroundings = 40

// timestamp matches the forms of a time that have several groups of digits.
var timestamp = regexp.MustCompile(`(19|20)\d\d-[01]\d-[0-3]\d` + // the date of ISO 8601
	`|\b\d\d? (Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d{4}` + // that of RFC 1123
	`|(T|\b)\d\d:\d\d:\d\d(\.\d+)?( ?[+-]\d\d:?\d\d)?` + // the time of both
	`|\b\d{10}\.\d+`) // Unix seconds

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
	if len(after) > 0 && isDigit(after[0]) && !endsField(before, to-from) {
		return true
	}
	covers := func(match []int) bool { return start+match[0] <= from && to <= start+match[1] }
	return slices.ContainsFunc(timestamp.FindAllIndex(text[start:end], -1), covers)
}

// endsField reports whether an id of some length is at the end of a field of binary data that begins before it.
func endsField(before []byte, length int) bool {
	for start := 1; start < len(before); start++ {
		field := before[start:]
		isText := bytes.ContainsAny(field, `" `) // A line of JSON follows a control character too.
		if before[start-1] < ' ' && !isText && endsWithLength(before[:start], len(field)+length) {
			return true
		}
	}
	return false
}

// endsWithLength reports whether the last byte is a length as protobuf writes it, or doubled as Avro does.
func endsWithLength(text []byte, length int) bool {
	if len(text) == 0 {
		return false
	}
	last := int(text[len(text)-1])
	return last == length || last == 2*length
}

func isDigit(b byte) bool { return b >= '0' && b <= '9' }
