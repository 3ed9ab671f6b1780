package engine

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/goroutines"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file says which of the tests that share a cluster answers for a finding without a promise. Each test that was running
// does, unless one of them accepts the finding. Three sets decide that, and no report or check changes them:
//
//   - tests.past.seen has all that was found at the end of any test. The set only grows.
//   - Test.past.seen has what one test does not answer for: what was found before that test began, and what other tests
//     have answered for while it was waiting. The owner's set has only findings that a test has answered for.
//   - tests.excused has what finished tests have accepted, or their calls of Sent have decided. The set only grows, and its
//     findings fail no check.

// owed returns a report without the findings of earlier tests, and without those that another running test answers for.
// A test that waits in t.Parallel is not running, and only a request shows that a test of another process is.
func (t *Test) owed(r *audit.Report) *audit.Report {
	defer t.lock()() // Another test must not end between the two steps.
	notOwed := t.past.seen.with(t.stage.tests.excused)
	waiting := sync.OnceValue(func() []int64 { return goroutines.Calling(").Parallel(") }) // Package testing shows that nowhere else.
	for other := range t.stage.tests.open {
		mayHaveExited := !other.latestRequest.IsZero() && other.latestRequest.Before(t.began)
		if other == t || mayHaveExited || len(other.accepted)+len(other.sent) == 0 {
			continue
		}
		if covered := other.ownPart(r, other.takesOver); len(covered.counts) > 0 && !slices.Contains(waiting(), other.goroutine) {
			notOwed = notOwed.with(covered)
		}
	}
	return notOwed.removeFrom(r)
}

// takesOver reports whether t answers for a finding in the report of another test. Only t's own report shows which losses
// its calls of Sent excuse. The caller holds the lock.
func (t *Test) takesOver(f audit.Finding) bool {
	return f.Basis.Identified == 0 && (isAccepted(f, t.accepted) || (f.IsLoss() && t.sent[f.Topic] != nil))
}

// ownPart returns the records of the matching findings that have arisen since t began. The caller holds the lock.
func (t *Test) ownPart(r *audit.Report, matches func(audit.Finding) bool) seen {
	own := seenOf(lists.Filter(t.past.seen.removeFrom(r).Findings, matches))
	// An earlier loss with the same cause is in the same finding.
	maps.DeleteFunc(own.counts, func(origin basis.Origin, n int64) bool { return t.past.seen.counts[origin] >= n })
	return own
}

// answer adds to tests.excused at the end of a test. It returns all that the test has answered for: the excused findings,
// or the whole report if the test has failed. The caller holds the lock.
func (t *Test) answer(v Verdict) seen {
	accepted := t.ownPart(v.Report, func(f audit.Finding) bool { return isAccepted(f, t.accepted) })
	excused := accepted.with(seen{counts: decidedIn(v.Report)})
	t.stage.tests.excused = t.stage.tests.excused.with(excused)
	if v.isDecided || v.Unmet != "" {
		return seenIn(v.Report)
	}
	return excused
}

// decidedIn returns the records that the calls of Sent have taken out of a report's findings. Without the calls, the audit
// also reports what they excuse, such as a lost record whose send has failed.
func decidedIn(r *audit.Report) basis.Origins {
	decided := maps.Clone(r.Basis.Origins)
	for _, f := range r.Findings {
		for origin := range f.Basis.Origins {
			decided[origin] = f.Basis.Replaced[origin]
		}
	}
	maps.DeleteFunc(decided, func(_ basis.Origin, n int64) bool { return n == 0 })
	return decided
}

// Accepted returns the kinds of findings that do not fail the test, even for a promise: those that the test, its parents or
// the owner accept.
func (t *Test) Accepted() []audit.Kind {
	owner := t.stage.Owner()
	defer t.lock()()
	kinds := slices.Concat(t.accepted, owner.accepted)
	for other := range t.stage.tests.open {
		if other.isParentOf(t) {
			kinds = append(kinds, other.accepted...)
		}
	}
	return kinds
}

// isParentOf reports whether t is a parent of a Go test, or is the same test with another call of Use.
func (t *Test) isParentOf(other *Test) bool {
	return t.name != "" && strings.HasPrefix(other.name+"/", t.name+"/")
}
