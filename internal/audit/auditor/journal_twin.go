package auditor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// This file lets each of minikafka's own tests on a cluster also test the far side of the [bounds]. There a ledger has a
// twin with tiny bounds, which gets the same changes ([Ledger.update]). Each report is compared with that of the twin.

// twinSwitch is the environment variable with which the Makefile turns the twin on. It is not meant for users.
const twinSwitch = "MINIKAFKA_AUDIT_TWIN"

// twinBounds settle each batch when the next request comes, and leave room for the findings of a small test.
var twinBounds = bounds{recentBytes: 1, watchedBytes: 32 << 10, keptBytes: 128 << 10, ranges: 1, producers: 1, transactional: 64, deleted: 16}

// reportWithTwin makes a report, and panics if that of the twin contradicts it. The logs and the calls of Sent can
// change between the two. So it takes several tries that all fail, and in which the ledger itself finds the same.
func (l *Ledger) reportWithTwin(logs Logs, expected []Expectation, skipClean bool) *audit.Report {
	const tries = 3
	var first *audit.Report
	for try := 1; ; try++ {
		l.mu.Lock()
		l.twin.mu.Lock()
		own, twin := l.snapshot(logs, expected, skipClean), l.twin.snapshot(logs, expected, false)
		l.twin.mu.Unlock()
		l.mu.Unlock()

		large, small := own.report(expected), twin.report(expected)
		if skipClean && large.Basis.NeedsAllTopics {
			return large // The caller makes another.
		}
		exempt := incomparable(small, own.draft.repeats)
		wrong := difference(comparablePart(small, exempt), comparablePart(large, exempt))
		first = cmp.Or(first, large)
		if wrong == "" || !maps.Equal(countsOf(first), countsOf(large)) {
			return large
		}
		if try == tries {
			panic(fmt.Sprintf("audit: a ledger with tiny bounds %s\n\nwith tiny bounds: %v\nwith the usual bounds: %v", wrong, small, large))
		}
	}
}

// incomparable returns the findings about which the twin may come to any verdict. It does not know that an application has sent
// the same value before, which AUDIT.md lists as a limit. And Sent changes the kinds of findings only as far as it has judged them.
func incomparable(small *audit.Report, repeats map[string]bool) map[kindInTopic]bool {
	exempt := map[kindInTopic]bool{}
	add := func(topic string, kinds []audit.Kind) {
		for _, kind := range kinds {
			exempt[kindInTopic{kind, topic}] = true
		}
	}
	for topic := range repeats {
		add(topic, audit.Kinds())
	}
	for topic := range small.Basis.Sent {
		if omitsKind(small, audit.Lost, topic) || omitsKind(small, audit.Abandoned, topic) {
			add(topic, comparedWithSent)
		}
	}
	return exempt
}

// comparablePart leaves out the exempt findings, and all reordered records. Those depend on whether a client's timestamps can be
// trusted, which takes more than the twin's one batch to find out. TestModel and make audit-load check them.
func comparablePart(r *audit.Report, exempt map[kindInTopic]bool) *audit.Report {
	rest := *r
	rest.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f audit.Finding) bool {
		return f.Kind == audit.Reordered || exempt[kindInTopic{f.Kind, f.Topic}]
	})
	rest.Basis.Notes = slices.Clone(r.Basis.Notes)
	for what := range exempt {
		rest.Basis.Notes = append(rest.Basis.Notes, basis.Note{Topic: what.topic, Hides: []string{string(what.kind)}})
	}
	for i, n := range r.Basis.Notes {
		if n.Kind == basis.MayBeDuplicate { // The evidence for a retry can come after both copies are settled.
			rest.Basis.Notes[i].Hides = []string{string(audit.Duplicated)}
		}
	}
	return &rest
}

// difference says how the report of a ledger with smaller bounds is wrong, or returns "". It must invent nothing.
// If it finds less, or counts other losses, it must say that it has not judged that kind in that topic.
func difference(small, large *audit.Report) string {
	return cmp.Or(otherCount(small, large), inventedRecord(small, large), lackingNote(small, large), otherTotal(small, large))
}

// mayCountMore reports whether the report admits that it may count too many records.
func mayCountMore(r *audit.Report, what kindInTopic) bool {
	switch what.kind {
	case audit.Lost, audit.ReadThenLost:
		return omitsKind(r, what.kind, what.topic) // A lost offset counts unless its record is known to have another copy.
	case audit.Extra:
		return omitsKind(r, audit.AbortedRead, what.topic) // An aborted record that has lost its marker seems to have arrived.
	default:
		return false
	}
}

// mayCountFewer reports whether the report admits that it may lack some findings.
func mayCountFewer(r *audit.Report, what kindInTopic) bool {
	if omitsKind(r, what.kind, what.topic) {
		return true
	}
	switch what.kind {
	case audit.BrokenPromise:
		return true // Bugs of the cluster are only looked for in the latest batches.
	case audit.Reordered:
		return slices.ContainsFunc(r.Basis.Notes, func(n basis.Note) bool { return n.Kind == basis.OldOrder })
	case audit.Missing, audit.Extra:
		return omitsKind(r, audit.Duplicated, what.topic) // For an expected count, an unnoticed copy takes the place of a missing record.
	default:
		return false
	}
}

// otherCount says what the small report counts too often or too seldom, or returns "".
func otherCount(small, large *audit.Report) string {
	surplus := countsOf(small)
	for what, n := range countsOf(large) {
		surplus[what] -= n
	}
	for what, n := range surplus {
		if (n > 0 && !mayCountMore(small, what)) || (n < 0 && !mayCountFewer(small, what)) {
			return fmt.Sprintf("silently differs by %+d %s records in %s", n, what.kind, what.topic)
		}
	}
	return ""
}

// lackingNote says which note only the large report has, or returns "". A note has a topic, but no kind.
func lackingNote(small, large *audit.Report) string {
	for _, n := range large.Basis.Notes {
		excuses := func(other basis.Note) bool {
			return other.Hides != nil && (other.Topic == basis.AnyTopic || other.Topic == n.Topic || n.Kind == basis.Unnamed)
		}
		// A possible duplicate is about the latest batches, and no finding.
		excused := n.Kind == basis.MayBeDuplicate || slices.ContainsFunc(small.Basis.Notes, excuses)
		if !excused && !slices.Contains(small.Limits, n.Text) {
			return "silently lacks the note: " + n.Text
		}
	}
	return ""
}

// otherTotal says where the numbers of acknowledged records differ, or returns "". An unnoticed resend counts twice.
func otherTotal(small, large *audit.Report) string {
	surplus := map[string]int64{}
	for _, total := range small.Basis.Totals.BySource() {
		surplus[total.Topic] += total.Count
	}
	for _, total := range large.Basis.Totals.BySource() {
		surplus[total.Topic] -= total.Count
	}
	for topic, n := range surplus {
		if n != 0 && !omitsKind(small, audit.Duplicated, topic) {
			return "counts other acknowledgements in " + topic
		}
	}
	return ""
}

func countsOf(r *audit.Report) map[kindInTopic]int64 {
	counts := map[kindInTopic]int64{}
	for _, f := range r.Findings {
		counts[kindInTopic{f.Kind, f.Topic}] += f.Count
	}
	return counts
}

// inventedRecord describes a record that only the small report names, or returns "". It passes over losses, and
// over the kinds of which the large report does not name every record.
func inventedRecord(small, large *audit.Report) string {
	named := map[kindInTopic]map[string]bool{}
	unnamed := map[kindInTopic]bool{}
	for _, f := range large.Findings {
		what := kindInTopic{f.Kind, f.Topic}
		unnamed[what] = unnamed[what] || int64(len(f.All)) < f.Count
		if named[what] == nil {
			named[what] = map[string]bool{}
		}
		for _, r := range f.All {
			named[what][r.Value] = true
		}
	}
	for _, f := range small.Findings {
		what := kindInTopic{f.Kind, f.Topic}
		for _, r := range f.All {
			mayBeExtra := f.Kind == audit.Lost || mayCountMore(small, what)
			if !mayBeExtra && !unnamed[what] && !named[what][r.Value] {
				return fmt.Sprintf("invents the %s record %q in %s", f.Kind, r.Value, f.Topic)
			}
		}
	}
	return ""
}
