package audit

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// This file records which findings each "Not judged" of a report stands for. The twin and the model accept it as an
// excuse for those, and for no others. A test shows it only if it checks for one of them.

// kindInTopic stands for the findings of one kind in one topic.
type kindInTopic struct {
	kind  Kind
	topic string
}

// anyTopic is the topic of a "Not judged" that names none.
const anyTopic = ""

// The kinds of findings that depend on each sort of evidence.
var (
	needAttempts = []Kind{Lost, ReadThenLost, Abandoned, Duplicated, UnknownStored, Reordered}
	needCommits  = []Kind{Abandoned}
	needOldLog   = []Kind{Lost, ReadThenLost, AbortedRead, Missing, Extra}
	needWholeLog = []Kind{Missing, Extra}
	needReads    = []Kind{Skipped, Redelivered} // A loss is found without them.
	needReplicas = []Kind{Lost, ReadThenLost, Unavailable}
)

// omit is [Report.Omit] for some kinds of findings in a topic.
func (d *draft) omit(topic string, kinds []Kind, what, why string) {
	n := notJudged(topic, what, why)
	n.Hides = lists.Map(kinds, func(kind Kind) string { return string(kind) })
	d.addNote(n)
}

// omits reports whether the report says that it has not judged all findings of a kind in a topic.
func (r *Report) omits(kind Kind, topic string) bool {
	return slices.ContainsFunc(r.Notes, func(n basis.Note) bool {
		return (n.Topic == topic || n.Topic == anyTopic) && slices.Contains(n.Hides, string(kind))
	})
}
