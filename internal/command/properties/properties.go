// Package properties reads the format of java.util.Properties, in which Kafka's brokers and clients are
// configured. Its errors never quote a value, which may be a password.
package properties

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	maxFileBytes = 4 << 20
	blanks       = " \t\f"
)

var (
	lineEnd = regexp.MustCompile(`\r\n?|\n`)
	// property is a key, which ends at a separator, and a value.
	property = regexp.MustCompile(`^((?:[^\\=:\s]|\\.)*)\s*[=:]?\s*(.*)$`)
	escape   = regexp.MustCompile(`(?s)(?:\\u[0-9a-fA-F]{4})+|\\.`)
)

// ReadText reads a file in the encoding that its byte order mark names. Without a mark, the file is in UTF-8 if that
// is valid, and otherwise in ISO 8859-1.
func ReadText(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(transform.NewReader(f, unicode.BOMOverride(transform.Nop)), maxFileBytes+1))
	switch {
	case err != nil:
	case len(text) > maxFileBytes:
		err = fmt.Errorf("%s is too large for a configuration: the limit is %d MiB", path, maxFileBytes>>20)
	case bytes.IndexByte(text, 0) >= 0:
		err = fmt.Errorf("%s is binary, or UTF-16 without a byte order mark: save it as UTF-8", path)
	case !utf8.Valid(text):
		text, err = charmap.ISO8859_1.NewDecoder().Bytes(text)
	}
	return string(text), err
}

// Read reads a file of properties.
func Read(path string) (map[string]string, error) {
	text, err := ReadText(path)
	if err != nil {
		return nil, err
	}
	return Parse(text)
}

// Parse reads properties as Java's Properties.load does.
func Parse(text string) (map[string]string, error) {
	all := map[string]string{}
	var logical strings.Builder
	for i, line := range append(lineEnd.Split(text, -1), "") {
		line = strings.TrimLeft(line, blanks)
		if logical.Len() == 0 && (line == "" || line[0] == '#' || line[0] == '!') {
			continue
		}
		if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 {
			logical.WriteString(line[:len(line)-1])
			continue
		}
		m := property.FindStringSubmatch(logical.String() + line)
		logical.Reset()
		key, err := Unescape(m[1])
		if err == nil {
			all[key], err = Unescape(m[2])
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return all, nil
}

// Unescape replaces the escapes of a key or a value.
func Unescape(text string) (plain string, err error) {
	plain = escape.ReplaceAllStringFunc(text, func(s string) string {
		if i := strings.IndexByte("tnrf", s[1]); i >= 0 {
			return "\t\n\r\f"[i : i+1]
		}
		if s[1] != 'u' {
			return s[1:]
		}
		var units []uint16
		for digits := range strings.SplitSeq(s[2:], `\u`) {
			unit, bad := strconv.ParseUint(digits, 16, 16)
			if bad != nil {
				err = errors.New(`\u needs four hexadecimal digits: write \\ for a backslash, or / in paths`)
			}
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
	return plain, err
}
