package audit

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/note"
)

// addNote adds a note unless the report has it. Of several reasons why something was not judged, it keeps the first.
func (r *Report) addNote(n note.Note) {
	if slices.Contains(r.Limits, n.Text) || slices.Contains(r.Unjudged, n.Unjudged) {
		return
	}
	r.notes = append(r.notes, n)
	r.Limits = append(r.Limits, n.Text)
	if n.Unjudged != "" {
		r.Unjudged = append(r.Unjudged, n.Unjudged)
	}
	if n.Kind == note.Warning || n.Kind == note.SpreadKey {
		r.Warnings = append(r.Warnings, n.Text)
	}
}

// Omit notes that something was not judged. why follows the word "because".
func (r *Report) Omit(what, why string) { r.addNote(notJudged(anyTopic, what, why)) }

func notJudged(topic, what, why string) note.Note {
	return note.Note{Text: "Not judged: " + what + ", because " + why + ".", Topic: topic, Unjudged: what}
}

// noteOn adds a note that concerns one topic, or anyTopic.
func (r *Report) noteOn(topic, text string) { r.addNote(note.Note{Text: text, Topic: topic}) }

func (r *Report) warn(topic, text string) {
	r.addNote(note.Note{Text: text, Topic: topic, Kind: note.Warning})
}

// keepNotesOn removes the notes about other topics. Entries that callers have added to the exported fields stay.
func (r *Report) keepNotesOn(topics []string) {
	all := r.notes
	r.notes = nil
	for _, n := range all {
		if n.Topic == anyTopic || slices.Contains(topics, n.Topic) {
			r.notes = append(r.notes, n)
			continue
		}
		r.Limits = without(r.Limits, n.Text)
		r.Warnings = without(r.Warnings, n.Text)
		r.Unjudged = without(r.Unjudged, n.Unjudged)
	}
}

func without(entries []string, entry string) []string {
	return slices.DeleteFunc(entries, func(other string) bool { return other == entry })
}
