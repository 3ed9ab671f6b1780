// Package escape makes text that others have chosen safe to show in a terminal or on a page, or to write
// into a file of properties.
package escape

import (
	"strconv"
	"strings"
)

// Name replaces what is not printable with Go's escapes, such as \x1b and \n.
func Name(s string) string {
	var b strings.Builder
	for _, r := range s {
		if strconv.IsGraphic(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// Lines is [Name] for each line of a text.
func Lines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = Name(line)
	}
	return strings.Join(lines, "\n")
}
