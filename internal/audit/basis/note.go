package basis

import (
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// AnyTopic is the topic of a note that names none.
const AnyTopic = ""

// Note is an entry of a report's Limits.
type Note struct {
	Kind  NoteKind
	Text  string
	Topic string // or AnyTopic
	// Unjudged is its entry in the report's Unjudged, or "".
	Unjudged string
	// Hides has the kinds of findings that were not judged. It is nil if they are not known.
	Hides []string
}

// NoteKind marks the notes that some code must recognize. It is 0 for all others.
type NoteKind int

// The kinds of notes.
const (
	Warning        NoteKind = iota + 1 // It is also in the report's Warnings.
	MayBeDuplicate                     // Equal records can be a resend.
	OldOrder                           // The order of older records was checked only once.
	Unnamed                            // The keys and values of some records are not remembered.
	SpreadKey                          // A key is in several partitions. This is a warning too.
)

// Notes are the notes of a report.
type Notes []Note

// Has reports whether one of the notes is of some kind.
func (notes Notes) Has(kind NoteKind) bool {
	return slices.ContainsFunc(notes, func(n Note) bool { return n.Kind == kind })
}

// NotesAbout returns the notes that may hide findings of some kinds. A note without known kinds may hide any.
func NotesAbout[K ~string](notes Notes, kinds []K) Notes {
	isWanted := func(kind string) bool { return slices.Contains(kinds, K(kind)) }
	return lists.Filter(notes, func(n Note) bool { return n.Hides == nil || slices.ContainsFunc(n.Hides, isWanted) })
}

// Unjudged returns what the notes of [NotesAbout] call not judged.
func Unjudged[K ~string](notes Notes, kinds []K) []string {
	omissions := lists.Filter(NotesAbout(notes, kinds), func(n Note) bool { return n.Unjudged != "" })
	return lists.Map(omissions, func(n Note) string { return n.Unjudged })
}
