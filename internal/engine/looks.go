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

// extrasIn counts the extra records that clients have written.
func extrasIn(r *audit.Report) map[surplus]int64 {
	counts := map[surplus]int64{}
	for _, f := range r.Find(audit.Extra) {
		if !auditor.IsInput(f.Producer) {
			counts[surplus{topic: f.Topic, extra: familyOf(f)}] += f.Count
		}
	}
	return counts
}

// see records that the test has got the findings of a report. The caller holds the lock.
func (t *Test) see(r *audit.Report) {
	t.passOn(r)
	t.seenFailing = t.seenFailing.with(failingIn(r))
	owner := t.stage.tests.named[""]
	witnesses := []*Test{t, owner}
	if t == owner { // Any test can ask the shared cluster itself.
		witnesses = slices.AppendSeq(witnesses, maps.Keys(t.stage.tests.open))
	}
	for _, f := range r.Duplicated() {
		for _, record := range f.All {
			for _, witness := range witnesses {
				witness.seeSurplus(surplus{topic: f.Topic, partition: f.Partition, offset: record.Offset}, 1)
			}
		}
	}
	for key, count := range extrasIn(r) {
		if slices.Contains(t.topics, key.topic) {
			t.seeSurplus(key, count)
		} else {
			owner.seeSurplus(key, count)
		}
	}
}

func (t *Test) seeSurplus(key surplus, count int64) {
	if t.seenSurplus == nil {
		t.seenSurplus = map[surplus]int64{}
	}
	t.seenSurplus[key] = count
}

// hasSeenExtras reports whether the test has got as many records like those of a finding as [extrasIn] counts now.
func (t *Test) hasSeenExtras(f *audit.Finding, now map[surplus]int64) bool {
	defer t.lock()()
	key := surplus{topic: f.Topic, extra: familyOf(*f)}
	return now[key] <= t.seenSurplus[key]
}

// hasSeenCopies reports whether the test has got all promised records of a finding as duplicated.
func (t *Test) hasSeenCopies(f *audit.Finding) bool {
	defer t.lock()()
	isNew := func(offset int64) bool {
		return t.seenSurplus[surplus{topic: f.Topic, partition: f.Partition, offset: offset}] == 0
	}
	return !slices.ContainsFunc(f.Basis.Promised, isNew)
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
	accepted, topics := t.acceptedKinds(), t.SentTopics()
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
