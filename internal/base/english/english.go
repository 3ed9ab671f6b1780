// Package english puts words together for messages.
package english

import (
	"fmt"
	"strings"
)

// Plural returns a number with its noun, such as "3 runs".
func Plural[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Enumerate returns nouns as in "acks, retries and order".
func Enumerate(nouns []string) string {
	if last := len(nouns) - 1; last > 0 {
		return strings.Join(nouns[:last], ", ") + " and " + nouns[last]
	}
	return strings.Join(nouns, "")
}

// Wrap joins words into lines of at most width [Columns], each with a line end. The first line begins with prefix, and the
// others with indent. A word that is too long gets a line of its own. Without words, there is no line.
func Wrap(words []string, prefix, indent string, width int) (lines string) {
	if len(words) == 0 {
		return ""
	}
	line := prefix + words[0]
	for _, word := range words[1:] {
		if Columns(line)+len(" ")+Columns(word) <= width {
			line += " " + word
			continue
		}
		lines += line + "\n"
		line = indent + word
	}
	return lines + line + "\n"
}

// Columns is the width of text on a terminal, where characters of East Asia and emoji take two columns.
func Columns(text string) int {
	n := 0
	for _, r := range text {
		n++
		if r >= 0x2e80 {
			n++
		}
	}
	return n
}
