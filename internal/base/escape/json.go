package escape

import (
	"fmt"
	"io"
	"unicode"
	"unicode/utf8"
)

// JSON is a writer for JSON that also escapes the characters that control a terminal or the direction of text, such as U+009B and
// U+202E. Programs decode the same values. Each write must have whole characters.
type JSON struct{ Out io.Writer }

// Write implements [io.Writer].
func (j JSON) Write(text []byte) (int, error) {
	var safe []byte
	copied := 0
	for i, b := range text {
		if b <= '~' || !utf8.RuneStart(b) {
			continue
		}
		if r, size := utf8.DecodeRune(text[i:]); unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			safe = fmt.Appendf(safe, `%s\u%04x`, text[copied:i], r)
			copied = i + size
		}
	}
	if safe == nil {
		return j.Out.Write(text)
	}
	if _, err := j.Out.Write(append(safe, text[copied:]...)); err != nil {
		return 0, err
	}
	return len(text), nil
}
