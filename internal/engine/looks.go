package engine

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file records which findings a test has got from the audit, and which ones later tests need not answer for.

// surplus stands for a duplicated record, by the place of its first copy, or for the extra records of a topic that have one
// explanation. Findings of promises have no origins that could stand for them.
type surplus struct {
	topic     string
	partition int32
	offset    int64
	extra     audit.Kind // see [familyOf]
}

func copyAt(f *audit.Finding, offset int64) surplus {
	return surplus{topic: f.Topic, partition: f.Partition, offset: offset}
}

func extrasLike(f audit.Finding) surplus { return surplus{topic: f.Topic, extra: familyOf(f)} }

// extrasIn counts the extra records that clients have written.
func extrasIn(r *audit.Report) map[surplus]int64 {
	counts := map[surplus]int64{}
	for _, f := range r.Find(audit.Extra) {
		if !auditor.IsInput(f.Producer) {
			counts[extrasLike(f)] += f.Count
		}
	}
	return counts
}

// see records that the test has got the findings of a report. The caller holds the lock.
func (t *Test) see(r *audit.Report) {
	t.passOn(r)
	t.stage.tests.known = t.stage.tests.known.with(failingIn(r))
	copies, extras := map[surplus]int64{}, extrasIn(r)
	for _, f := range r.Duplicated() {
		for _, record := range f.All {
			copies[copyAt(&f, record.Offset)] = 1
		}
	}
	owner := t.stage.tests.named[""]
	if t == owner { // Any test can ask the shared cluster itself.
		for other := range t.stage.tests.open {
			other.seenSurplus = union(other.seenSurplus, copies)
		}
	}
	ofOwner := maps.Clone(extras) // The reports of all tests have its expectations, unless their own replace them.
	maps.DeleteFunc(ofOwner, func(key surplus, _ int64) bool { return slices.Contains(t.topics, key.topic) })
	owner.seenSurplus = union(owner.seenSurplus, union(copies, ofOwner))
	t.seenSurplus = union(t.seenSurplus, union(copies, extras))
}

// closeFindings keeps later tests from answering for the findings that this one has accepted, or that its calls of Sent have decided.
func (t *Test) closeFindings(r *audit.Report) {
	accepted := t.Accepted()
	if len(r.Basis.Origins) == 0 || len(accepted)+len(t.SentTopics()) == 0 {
		return
	}
	decided := t.decidedIn(r)
	closed := t.passedOn().removeFrom(r)
	closed.Findings = lists.Filter(closed.Findings, func(f audit.Finding) bool { return isAccepted(f, accepted) && !t.mayHaveExitedBefore(f) })
	waived := seen{counts: originsOf(closed.Findings)}
	closed.Basis.Origins = decided.with(waived).counts
	defer t.lock()()
	t.passOn(closed)
	t.stage.tests.known = t.stage.tests.known.with(decided)
	t.stage.tests.waived = t.stage.tests.waived.with(waived)
}

// decidedIn returns what the test's calls of Sent decide in its own report. Without the calls, the audit also reports what they
// excuse, such as a lost record whose send has failed.
func (t *Test) decidedIn(r *audit.Report) seen {
	decided := maps.Clone(r.Only(t.SentTopics()...).Basis.Origins)
	passedOn := t.passedOn()
	open := originsOf(lists.Filter(passedOn.removeFrom(r).Findings, isUnpromised))
	for origin := range originsOf(lists.Filter(r.Findings, isUnpromised)) {
		// A finding with further records stays as a whole, because the next check fails anyway. So does what a test
		// has accepted, because a test that has broken the cluster beside that one still has to answer for it.
		if open[origin] > 0 || passedOn.counts[origin] >= decided[origin] {
			delete(decided, origin)
		}
	}
	return seen{counts: decided}
}

func (t *Test) passedOn() seen {
	defer t.lock()()
	return t.stage.tests.past.seen.with(t.seen)
}
