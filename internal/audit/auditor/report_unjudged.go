package auditor

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file records which findings each "Not judged" of a report stands for. The twin and the model accept it as an
// excuse for those, and for no others. A test shows it only if it checks for one of them.

// kindInTopic stands for the findings of one kind in one topic.
type kindInTopic struct {
	kind  audit.Kind
	topic string
}

// The kinds of findings that depend on each sort of evidence.
var (
	needAttempts = []audit.Kind{audit.Lost, audit.ReadThenLost, audit.Abandoned, audit.Duplicated, audit.UnknownStored, audit.Reordered}
	needCommits  = []audit.Kind{audit.Abandoned}
	needOldLog   = []audit.Kind{audit.Lost, audit.ReadThenLost, audit.AbortedRead, audit.Missing, audit.Extra}
	needWholeLog = []audit.Kind{audit.Missing, audit.Extra}
	needReads    = []audit.Kind{audit.Skipped, audit.Redelivered} // A loss is found without them.
	needReplicas = []audit.Kind{audit.Lost, audit.ReadThenLost, audit.Unavailable}
)

// omit is [Omit] for some kinds of findings in a topic.
func (d *draft) omit(topic string, kinds []audit.Kind, what, why string) {
	n := notJudged(topic, what, why)
	n.Hides = lists.Map(kinds, func(kind audit.Kind) string { return string(kind) })
	addNote(d.Report, n)
}

// omitsKind reports whether the report says that it has not judged all findings of a kind in a topic.
func omitsKind(r *audit.Report, kind audit.Kind, topic string) bool {
	return slices.ContainsFunc(r.Basis.Notes, func(n basis.Note) bool {
		return (n.Topic == topic || n.Topic == basis.AnyTopic) && slices.Contains(n.Hides, string(kind))
	})
}
