package escape

import (
	"fmt"
	"strings"
	"unicode/utf16"
)

// Property returns a value for a file of java.util.Properties. It is in ASCII, so that it is the same in every encoding.
func Property(value string) string {
	var out strings.Builder
	for i, c := range utf16.Encode([]rune(value)) {
		switch {
		case c == '\\':
			out.WriteString(`\\`)
		case c < ' ' || c > '~' || c == ' ' && i == 0:
			fmt.Fprintf(&out, `\u%04x`, c)
		default:
			out.WriteByte(byte(c))
		}
	}
	return out.String()
}
