// Package doubt knows which kinds of findings each "Not judged" of a report may hide. A check uses it to show only the
// doubts that can change its result.
package doubt

import (
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// Index has the kinds of findings behind the entries of a report's Limits and Unjudged. A report embeds it. It has no
// exported methods, because they would become a part of the report's API. It is not generic, because each user's test would compile it again.
type Index struct{ kinds map[string][]string }

func (x Index) kindsOf(entry string) []string { return x.kinds[entry] }

// Report is a value that embeds an [Index].
type Report interface{ kindsOf(entry string) []string }

// Add records the kinds of findings that an entry may hide.
func Add[Kind ~string](x *Index, entry string, kinds []Kind) {
	if x.kinds == nil {
		x.kinds = map[string][]string{}
	}
	x.kinds[entry] = lists.Map(kinds, func(kind Kind) string { return string(kind) })
}

// About returns the entries of a report that may hide findings of some kinds. An entry without known kinds may hide any.
func About[Kind ~string](r Report, entries []string, kinds []Kind) (relevant []string) {
	isWanted := func(kind string) bool { return slices.Contains(kinds, Kind(kind)) }
	for _, entry := range entries {
		if hidden := r.kindsOf(entry); len(hidden) == 0 || slices.ContainsFunc(hidden, isWanted) {
			relevant = append(relevant, entry)
		}
	}
	return relevant
}
