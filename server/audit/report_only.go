package audit

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// Only returns the report without the findings, events, notes and numbers of other topics. A report
// that was read from JSON keeps the notes and numbers of all topics.
func (r *Report) Only(topics ...string) *Report {
	only := *r
	isOfOther := func(f Finding) bool { return !slices.Contains(topics, f.Topic) }
	only.Findings = slices.DeleteFunc(slices.Clone(r.Findings), isOfOther)
	only.Basis.FailedSends = slices.DeleteFunc(slices.Clone(r.Basis.FailedSends), isOfOther)
	only.Limits = slices.Clone(r.Limits)
	only.Unjudged = slices.Clone(r.Unjudged)
	only.Warnings = slices.Clone(r.Warnings)
	only.keepNotesOn(topics)
	only.Timeline = lists.Filter(r.Timeline, func(e Event) bool { return e.Topic == "" || slices.Contains(topics, e.Topic) })
	only.Basis.Totals = r.Basis.Totals.Only(topics)
	only.Basis.Expected = ofTopics(r.Basis.Expected, topics)
	only.Basis.Expired = ofTopics(r.Basis.Expired, topics)
	only.Basis.Sent = ofTopics(r.Basis.Sent, topics)
	only.Recount()
	return &only
}

func ofTopics[V any](all map[string]V, topics []string) map[string]V {
	some := maps.Clone(all)
	maps.DeleteFunc(some, func(topic string, _ V) bool { return !slices.Contains(topics, topic) })
	return some
}

// keepNotesOn removes the notes about other topics. Entries that callers have added to the exported fields stay.
func (r *Report) keepNotesOn(topics []string) {
	all := r.Basis.Notes
	r.Basis.Notes = nil
	for _, n := range all {
		if n.Topic == basis.AnyTopic || slices.Contains(topics, n.Topic) {
			r.Basis.Notes = append(r.Basis.Notes, n)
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
