package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Record is one record of a partition.
type Record struct {
	// Partition and Offset are set when a record is read.
	Partition int32
	Offset    int64
	// Timestamp has a resolution of a millisecond; when zero, Produce sets the
	// current time.
	Timestamp time.Time
	// Key and Value are nil when the record has none.
	Key, Value []byte
	Headers    []Header
}

// String shows where the record is, its key, if it has one, and its value: as text, or
// in hexadecimal where that is not printable.
func (r Record) String() string {
	text := fmt.Sprintf("partition %d, offset %d: ", r.Partition, r.Offset)
	if r.Key != nil {
		text += printable(r.Key) + " = "
	}
	return text + printable(r.Value)
}

func printable(b []byte) string {
	switch {
	case b == nil:
		return "null"
	case utf8.Valid(b) && !strings.ContainsFunc(string(b), func(r rune) bool { return !unicode.IsPrint(r) && !unicode.IsSpace(r) }):
		return strconv.Quote(string(b))
	default:
		return fmt.Sprintf("%#x", b)
	}
}

// Header is a header of a [Record].
type Header struct {
	Key   string
	Value []byte
}

// Values makes records without keys out of strings, for [Cluster.Produce].
func Values(values ...string) []Record {
	records := make([]Record, len(values))
	for i, v := range values {
		records[i].Value = []byte(v)
	}
	return records
}

// Strings returns the values of records, as [Values] takes them.
func Strings(records []Record) []string {
	values := make([]string, len(records))
	for i, r := range records {
		values[i] = string(r.Value)
	}
	return values
}
