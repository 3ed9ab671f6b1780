package engine

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file decides what later tests inherit from one that has called Sent. Without its calls, the audit describes the
// same records in its own way, and also reports those that the calls have excused, such as a lost record whose send has
// failed. Later tests must not answer for those, but they do for a loss or a duplicate that nobody has been shown.

// endSent forgets the calls of [Test.Sent], which must no longer be in the ledger.
func (t *Test) endSent() {
	topics := t.SentTopics()
	if len(topics) == 0 {
		return
	}
	audited := t.stage.Owner().Report().Only(topics...)
	unlock := t.lock()
	known := t.stage.tests.past.seen.with(t.seen)
	knownOrWarned := known.with(t.warned)
	askedFor := known
	for overlapping := range t.stage.tests.open {
		askedFor = askedFor.with(overlapping.seen)
	}
	unlock()

	unseen := known.removeFrom(audited)
	var warned, unshown seen
	if len(unseen.Find(failing...)) > 0 {
		for _, f := range t.Report(t.sentExpectations()...).Only(topics...).Find(failing...) {
			origins := union(f.Basis.Origins, f.Basis.Replaces) // as they are in audited
			switch {
			case known.hasAllOf(&f):
			case knownOrWarned.hasAllOf(&f):
				warned.counts = warned.counts.Add(origins)
			default:
				unshown.counts = unshown.counts.Add(origins)
			}
		}
	}
	// A finding with a record that nobody has been shown stays as a whole, because the next check fails anyway.
	audited.Findings = slices.DeleteFunc(audited.Findings, func(f audit.Finding) bool { return unshown.hasPartOf(&f) })
	audited.Basis.Origins = withoutKeys(audited.Basis.Origins, unshown.counts)
	isKnown := func(key basis.Origin, _ int64) bool { return askedFor.counts[key] >= audited.Basis.Origins[key] }
	maps.DeleteFunc(warned.counts, isKnown)
	warned.names = namesIn(lists.Filter(unseen.Findings, func(f audit.Finding) bool { return warned.hasPartOf(&f) }))

	defer t.lock()()
	t.see(audited)
	t.stage.tests.onlyWarned = t.stage.tests.onlyWarned.with(warned)
	for _, calls := range t.sent {
		calls.End()
	}
	t.sent = nil
}

// sentExpectations returns the calls of [Test.Sent] for a report. Those of the owner have left the ledger when it ends.
func (t *Test) sentExpectations() (all []auditor.Expectation) {
	defer t.lock()()
	for topic, calls := range t.sent {
		all = append(all, t.past.since(auditor.Expectation{Topic: topic, Sent: calls}))
	}
	return all
}

// excuseWarned excuses the duplicates with a warning that a report shows to the test. Only a test that has overlapped
// with the warned one is shown them. The caller holds the lock.
func (t *Test) excuseWarned(r *audit.Report) {
	all := &t.stage.tests
	shown := basis.Origins{}
	for key := range all.onlyWarned.counts {
		if r.Basis.Origins[key] > t.past.seen.counts[key] {
			shown[key] = r.Basis.Origins[key]
		}
	}
	all.onlyWarned = all.onlyWarned.without(seen{counts: shown})
}

// RecallWarnedDuplicates lets the owner's next check answer for the duplicates of which Sent has only warned.
func (s *Stage) RecallWarnedDuplicates() {
	owner := s.Owner()
	defer owner.lock()()
	owner.past.seen = owner.past.seen.without(s.tests.onlyWarned)
}
