// Package doubt knows which kinds of findings each "Not judged" of a report may hide. A check uses it to show only the
// doubts that can change its result.
package doubt

import "slices"

// Index has the kinds of findings behind the entries of a report's Limits and Unjudged. A report embeds it. It has no
// exported methods, because they would become a part of the report's API.
type Index[Kind comparable] struct{ kinds map[string][]Kind }

func (x Index[Kind]) kindsOf(entry string) []Kind { return x.kinds[entry] }

// Report is a value that embeds an [Index].
type Report[Kind comparable] interface{ kindsOf(entry string) []Kind }

// Add records the kinds of findings that an entry may hide.
func Add[Kind comparable](x *Index[Kind], entry string, kinds []Kind) {
	if x.kinds == nil {
		x.kinds = map[string][]Kind{}
	}
	x.kinds[entry] = kinds
}

// About returns the entries of a report that may hide findings of some kinds. An entry without known kinds may hide any.
func About[Kind comparable](r Report[Kind], entries []string, kinds []Kind) (relevant []string) {
	isWanted := func(kind Kind) bool { return slices.Contains(kinds, kind) }
	for _, entry := range entries {
		if hidden := r.kindsOf(entry); hidden == nil || slices.ContainsFunc(hidden, isWanted) {
			relevant = append(relevant, entry)
		}
	}
	return relevant
}
