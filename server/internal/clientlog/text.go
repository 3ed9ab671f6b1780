package clientlog

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/escape"
)

const (
	// textBytes is enough for the longest name of a topic.
	textBytes = 250
	// listBytes is the length at which a list takes no further item.
	listBytes = 400
	omitted   = "..."
)

// Text makes a text that a client has chosen short and printable.
func Text(s string) string {
	s = escape.Name(s[:min(len(s), textBytes+1)])
	if len(s) > textBytes {
		return strings.ToValidUTF8(s[:textBytes], "") + omitted
	}
	return s
}

// list is a field of a line, with distinct items and a bounded length.
type list struct {
	items []string
	bytes int
	full  bool // an item has been left out
}

func (l *list) add(item string) {
	if item == "" || l.full {
		return
	}
	item = Text(item)
	if slices.Contains(l.items, item) {
		return
	}
	if l.bytes >= listBytes {
		l.full = true
		item = omitted
	}
	l.items = append(l.items, item)
	l.bytes += len(item) + len(", ")
}

// appendTo adds the field to a line, unless the list is empty.
func (l *list) appendTo(line []slog.Attr, key string) []slog.Attr {
	if len(l.items) == 0 {
		return line
	}
	return append(line, slog.String(key, l.String()))
}

func (l *list) String() string { return strings.Join(l.items, ", ") }
