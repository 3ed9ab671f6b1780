package control

import (
	"bytes"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/minikafka/minikafka/server/cluster"
)

// Filter selects records. Its zero value selects all.
type Filter struct {
	// Text must be in the key, the value or a header.
	Text string
	// Key must be the whole key, unless it is nil. An empty one does not select records without a key.
	Key *string
}

func (f Filter) hasKey(r cluster.Record) bool {
	return f.Key == nil || (r.Key != nil && string(r.Key) == *f.Key)
}

// matches reports whether a record has a text in its key, its value or a header.
func matches(r cluster.Record, text []byte) bool {
	inHeader := func(h cluster.Header) bool { return contains([]byte(h.Key), text) || contains(h.Value, text) }
	return contains(r.Value, text) || contains(r.Key, text) || slices.ContainsFunc(r.Headers, inHeader)
}

// maxNesting is how deep a search looks into JSON that is a string in other JSON.
const maxNesting = 3

// contains reports whether data has a text: as it is, or written with any of JSON's escapes.
func contains(data, text []byte) bool {
	for range maxNesting {
		if bytes.Contains(data, text) {
			return true
		}
		if bytes.IndexByte(data, '\\') < 0 {
			return false
		}
		data = unescape(data)
	}
	return bytes.Contains(data, text)
}

// LateHit returns where a value has a text for the last time, unless its first bytes have it too. Otherwise it returns -1.
func LateHit(value []byte, firstBytes int, text string) int {
	if len(value) <= firstBytes || contains(value[:firstBytes], []byte(text)) {
		return -1
	}
	return sort.Search(len(value), func(i int) bool { return !contains(value[i:], []byte(text)) }) - 1
}

// unescape replaces JSON's escapes with their characters, and keeps all other bytes. The data need not be JSON.
func unescape(data []byte) []byte {
	plain := make([]byte, 0, len(data))
	for {
		at := bytes.IndexByte(data, '\\')
		if at < 0 {
			return append(plain, data...)
		}
		char, size := readEscape(data[at:])
		plain = utf8.AppendRune(append(plain, data[:at]...), char)
		data = data[at+size:]
	}
}

// unitBytes is the length of an escape such as \u00fc.
const unitBytes = 6

// readEscape reads the escape at the start of data. A backslash that begins none stands for itself.
func readEscape(data []byte) (char rune, size int) {
	const letters, meanings = `"\/bfnrt`, "\"\\/\b\f\n\r\t"
	if unit, ok := readUnit(data); ok {
		next, _ := readUnit(data[unitBytes:])
		if pair := utf16.DecodeRune(unit, next); pair != utf8.RuneError {
			return pair, 2 * unitBytes
		}
		return unit, unitBytes
	}
	if len(data) > 1 {
		if i := strings.IndexByte(letters, data[1]); i >= 0 {
			return rune(meanings[i]), 2
		}
	}
	return '\\', 1
}

// readUnit reads an escaped code unit of UTF-16.
func readUnit(data []byte) (unit rune, ok bool) {
	if len(data) < unitBytes || !bytes.HasPrefix(data, []byte(`\u`)) {
		return 0, false
	}
	n, err := strconv.ParseUint(string(data[2:unitBytes]), 16, 16)
	return rune(n), err == nil
}
