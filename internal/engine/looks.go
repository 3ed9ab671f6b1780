package engine

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/basis"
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
	t.seenFailing = t.seenFailing.with(failingIn(r))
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

// withoutSeen returns a report without the failing findings that any test has got.
func (t *Test) withoutSeen(r *audit.Report) *audit.Report {
	owner := t.stage.Owner()
	unlock := t.lock()
	known := t.stage.tests.past.seen.with(owner.seenFailing).with(t.seenFailing)
	for other := range t.stage.tests.open {
		known = known.with(other.seenFailing)
	}
	unlock()
	return known.removeFrom(r)
}

// closeFindings keeps later tests from answering for the findings that this one has accepted, or that its calls of Sent have
// decided. Without the calls, the audit also reports what they excuse, such as a lost record whose send has failed.
func (t *Test) closeFindings(r *audit.Report) {
	accepted, topics := t.Accepted(), t.SentTopics()
	if len(r.Basis.Origins) == 0 || len(accepted)+len(topics) == 0 {
		return
	}
	unlock := t.lock()
	known := t.stage.tests.past.seen.with(t.seen)
	unlock()
	closed := *r
	closed.Basis.Origins = basis.Origins{}
	maps.Copy(closed.Basis.Origins, r.Only(topics...).Basis.Origins)
	closed.Findings = nil
	for _, f := range known.removeFrom(r).Findings {
		switch {
		case len(Unaccepted([]audit.Finding{f}, accepted)) == 0:
			closed.Findings = append(closed.Findings, f)
			maps.Copy(closed.Basis.Origins, f.Basis.Origins)
		case f.Count > f.Basis.Identified: // It stays as a whole, because the next check fails anyway.
			for origin := range f.Basis.Origins {
				delete(closed.Basis.Origins, origin)
			}
		}
	}
	defer t.lock()()
	t.passOn(&closed)
	t.seenFailing = t.seenFailing.with(seen{counts: closed.Basis.Origins})
}
