package audit

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
)

// addNote adds a note unless the report has it. Of several reasons why something was not judged, it keeps the first.
func (r *Report) addNote(n basis.Note) {
	if slices.Contains(r.Limits, n.Text) || slices.Contains(r.Unjudged, n.Unjudged) {
		return
	}
	r.Notes = append(r.Notes, n)
	r.Limits = append(r.Limits, n.Text)
	if n.Unjudged != "" {
		r.Unjudged = append(r.Unjudged, n.Unjudged)
	}
	if n.Kind == basis.Warning || n.Kind == basis.SpreadKey {
		r.Warnings = append(r.Warnings, n.Text)
	}
}

// Omit notes that something was not judged. why follows the word "because".
func (r *Report) Omit(what, why string) { r.addNote(notJudged(anyTopic, what, why)) }

func notJudged(topic, what, why string) basis.Note {
	return basis.Note{Text: "Not judged: " + what + ", because " + why + ".", Topic: topic, Unjudged: what}
}

// noteOn adds a note that concerns one topic, or anyTopic.
func (r *Report) noteOn(topic, text string) { r.addNote(basis.Note{Text: text, Topic: topic}) }

func (r *Report) warn(topic, text string) {
	r.addNote(basis.Note{Text: text, Topic: topic, Kind: basis.Warning})
}

// keepNotesOn removes the notes about other topics. Entries that callers have added to the exported fields stay.
func (r *Report) keepNotesOn(topics []string) {
	all := r.Notes
	r.Notes = nil
	for _, n := range all {
		if n.Topic == anyTopic || slices.Contains(topics, n.Topic) {
			r.Notes = append(r.Notes, n)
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
