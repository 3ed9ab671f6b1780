package auditor

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// addNote adds a note unless the report has it. Of several reasons why something was not judged, it keeps the first.
func addNote(r *audit.Report, n basis.Note) {
	if slices.Contains(r.Limits, n.Text) || slices.Contains(r.Unjudged, n.Unjudged) {
		return
	}
	r.Basis.Notes = append(r.Basis.Notes, n)
	r.Limits = append(r.Limits, n.Text)
	if n.Unjudged != "" {
		r.Unjudged = append(r.Unjudged, n.Unjudged)
	}
	if n.Kind == basis.Warning || n.Kind == basis.SpreadKey {
		r.Warnings = append(r.Warnings, n.Text)
	}
}

// noteOn adds a note that concerns one topic, or [basis.AnyTopic].
func noteOn(r *audit.Report, topic, text string) { addNote(r, basis.Note{Text: text, Topic: topic}) }

// warnIn adds a note that is also one of the report's Warnings.
func warnIn(r *audit.Report, topic, text string) {
	addNote(r, basis.Note{Text: text, Topic: topic, Kind: basis.Warning})
}

// Omit notes in a report that something was not judged. why follows the word "because".
func Omit(r *audit.Report, what, why string) { addNote(r, notJudged(basis.AnyTopic, what, why)) }

func notJudged(topic, what, why string) basis.Note {
	return basis.Note{Text: "Not judged: " + what + ", because " + why + ".", Topic: topic, Unjudged: what}
}
