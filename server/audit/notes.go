package audit

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/doubt"
)

// note is an entry of [Report.Limits], with what its text says about itself.
type note struct {
	text  string
	topic string // or anyTopic
	// unjudged is its entry in [Report.Unjudged], or "".
	unjudged string
	// hides has the kinds of findings that were not judged. It is nil if they are not known.
	hides []Kind
	// isWarning is set if it is also in [Report.Warnings].
	isWarning bool
	// mayBeDuplicate is set if it is about equal records that can be a resend.
	mayBeDuplicate bool
}

// addNote adds a note unless the report has it. Of several reasons why something was not judged, it keeps the first.
func (r *Report) addNote(n note) {
	if slices.Contains(r.Limits, n.text) || slices.Contains(r.Unjudged, n.unjudged) {
		return
	}
	r.notes = append(r.notes, n)
	r.Limits = append(r.Limits, n.text)
	if n.unjudged != "" {
		r.Unjudged = append(r.Unjudged, n.unjudged)
	}
	if n.hides != nil {
		doubt.Add(&r.doubts, n.text, n.hides)
		doubt.Add(&r.doubts, n.unjudged, n.hides)
	}
	if n.isWarning {
		r.Warnings = append(r.Warnings, n.text)
	}
}

// Omit notes that something was not judged. why follows the word "because".
func (r *Report) Omit(what, why string) { r.addNote(notJudged(anyTopic, what, why)) }

func notJudged(topic, what, why string) note {
	return note{text: "Not judged: " + what + ", because " + why + ".", topic: topic, unjudged: what}
}

func (r *Report) note(text string) { r.noteOn(anyTopic, text) }

// noteOn adds a note that concerns only one topic.
func (r *Report) noteOn(topic, text string) { r.addNote(note{text: text, topic: topic}) }

func (r *Report) warn(topic, text string) { r.addNote(note{text: text, topic: topic, isWarning: true}) }

// keepNotesOn removes the notes about other topics. Entries that callers have added to the exported fields stay.
func (r *Report) keepNotesOn(topics []string) {
	all := r.notes
	r.notes = nil
	for _, n := range all {
		if n.topic == anyTopic || slices.Contains(topics, n.topic) {
			r.notes = append(r.notes, n)
			continue
		}
		r.Limits = without(r.Limits, n.text)
		r.Warnings = without(r.Warnings, n.text)
		r.Unjudged = without(r.Unjudged, n.unjudged)
	}
}

func without(entries []string, entry string) []string {
	return slices.DeleteFunc(entries, func(other string) bool { return other == entry })
}
