// Package note has the notes of an audit's report, with fields for all that their texts say. A check uses them to show only
// the doubts that can change its result.
package note

import (
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// Note is an entry of a report's Limits. It is not generic, because each user's test would compile it again.
type Note struct {
	Kind  Kind
	Text  string
	Topic string // "" if it names none
	// Unjudged is its entry in the report's Unjudged, or "".
	Unjudged string
	// Hides has the kinds of findings that were not judged. It is nil if they are not known.
	Hides []string
}

// Kind marks the notes that some code must recognize. It is 0 for all others.
type Kind int

// The kinds of notes.
const (
	Warning        Kind = iota + 1 // It is also in the report's Warnings.
	MayBeDuplicate                 // Equal records can be a resend.
	OldOrder                       // The order of older records was checked only once.
	Unnamed                        // The keys and values of some records are not remembered.
	SpreadKey                      // A key is in several partitions. This is a warning too.
)

// List has the notes of the report that embeds it. It has no exported methods, because they would become a part of the report's API.
type List []Note

func (l List) list() List { return l }

// Has reports whether a report has a note of some kind.
func Has(report interface{ list() List }, kind Kind) bool {
	return slices.ContainsFunc(report.list(), func(n Note) bool { return n.Kind == kind })
}

// About returns the notes of a report that may hide findings of some kinds. A note without known kinds may hide any.
func About[K ~string](report interface{ list() List }, kinds []K) List {
	isWanted := func(kind string) bool { return slices.Contains(kinds, K(kind)) }
	return lists.Filter(report.list(), func(n Note) bool { return n.Hides == nil || slices.ContainsFunc(n.Hides, isWanted) })
}

// Unjudged returns what the notes of [About] call not judged.
func Unjudged[K ~string](report interface{ list() List }, kinds []K) []string {
	omissions := lists.Filter(About(report, kinds), func(n Note) bool { return n.Unjudged != "" })
	return lists.Map(omissions, func(n Note) string { return n.Unjudged })
}
