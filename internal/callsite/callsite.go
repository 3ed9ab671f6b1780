// Package callsite words a failure for the test that gets it. A site is a line of that test, such as "orders_test.go:31".
// Its file shows the test's language. The site "" stands for a command in a shell.
package callsite

import (
	"fmt"
	"path"
	"runtime"
	"strings"
)

// OfCaller returns the site from which the calling function was called.
func OfCaller() string {
	_, file, line, _ := runtime.Caller(2)
	return fmt.Sprintf("%s:%d", path.Base(file), line)
}

// Prefix puts a site before a text, as compilers do.
func Prefix(site, text string) string {
	if site == "" {
		return text
	}
	return site + ": " + text
}

// spellings have Go's words for minikafka's calls, and those of the other languages.
var spellings = []struct{ golang, python, others string }{
	{"RequireNoLoss", "require_no_loss", "requireNoLoss"},
	{"to Sent", "to sent", "to sent"},
	{"to Expect", "to expect", "to expect"},
	{"use Expect", "use expect", "use expect"},
	{"or Expect", "or expect", "or expect"},
	{`Also: []string{"write-refused"}`, "--also=write-refused", "--also=write-refused"},
}

// Spell rewrites a message that has Go's names of minikafka's calls for the language of a site.
func Spell(site, message string) string {
	if strings.Contains(site, ".go:") {
		return message
	}
	for _, s := range spellings {
		own := s.others
		if strings.Contains(site, ".py:") {
			own = s.python
		}
		message = strings.ReplaceAll(message, s.golang, own)
	}
	return message
}

// Records names some of a number of records, and their place: `"a", "b" and 3 more in orders/0`. The place may be "".
func Records(quotes []string, count int64, place string) string {
	text := strings.Join(quotes, ", ")
	if more := count - int64(len(quotes)); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if place != "" {
		text += " in " + place
	}
	return text
}

// ThoughSent ends the first line of a loss.
const ThoughSent = ", though no error was reported"
