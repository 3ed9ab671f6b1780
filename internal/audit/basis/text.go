package basis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/base/english"
)

// Visible returns text from clients as it can be shown: what cannot be printed is escaped as in Go, and what is wider
// than a number of columns is cut. Doing it twice changes nothing.
func Visible(text string, width int) string {
	var b strings.Builder
	used := 0 // columns
	fits := 0 // the bytes that leave room for an ellipsis
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		part := text[:size]
		invalid := r == utf8.RuneError && size == 1
		if invalid || !strconv.IsPrint(r) {
			part = strings.Trim(strconv.Quote(part), `"`)
		}
		used += english.Columns(part)
		if used > width {
			return b.String()[:fits] + "…"
		}
		b.WriteString(part)
		if used < width {
			fits = b.Len()
		}
		text = text[size:]
	}
	return b.String()
}

// List joins the parts that are not empty.
func List(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

// PartIf returns a part for [List], which is left out unless cond holds.
func PartIf(cond bool, text string) string {
	if cond {
		return text
	}
	return ""
}

// RecordsText is such as "2 records".
func RecordsText(n int64) string { return english.Plural(n, "record") }

// OffsetsText is such as "offset 3" or "offsets 3-5".
func OffsetsText(first, last int64) string {
	if first == last {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d-%d", first, last)
}

// PartitionText is such as "orders/0".
func PartitionText(topic string, number int32) string {
	return fmt.Sprintf("%s/%d", topic, number)
}

// RecordText is such as "key=value". It cuts long keys and values.
func RecordText(key, value string) string {
	return PartIf(key != "", Visible(key, 30)+"=") + Visible(value, 60)
}
