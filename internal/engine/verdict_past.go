package engine

import (
	"time"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// past is what earlier tests have left behind.
type past struct {
	// skip lets an expectation ignore the records of those tests. It is nil if there were no such tests.
	skip func(auditor.Expectation) auditor.Expectation
	// seen has findings. See verdict_owed.go.
	seen seen
	// ended is when the last of those tests ended, and accidents is how many accidents had begun by then.
	ended     time.Time
	accidents int
}

// since returns an expectation that ignores the records of the earlier tests.
func (p past) since(x auditor.Expectation) auditor.Expectation {
	if p.skip == nil {
		return x
	}
	return p.skip(x)
}

// BeginTest returns a Go test that begins now, on the calling goroutine. Its name is that of package testing, or "".
func (s *Stage) BeginTest(name string) *Test {
	skip := s.Ledger.FromNow(s.Peek)
	var ofOthers seen // The new test's Accept must not excuse what an older test has yet to answer for.
	if s.hasUnjudgedTest() {
		if r := s.AuditLosses(); s.hasUnjudgedTest() {
			ofOthers = seenIn(r)
		}
	}
	s.tests.mu.Lock()
	defer s.tests.mu.Unlock()
	t := &Test{stage: s, name: name, goroutine: sent.Goroutine(), began: time.Now(), past: s.tests.past}
	t.past.skip = skip
	t.past.seen = t.past.seen.with(ofOthers)
	s.tests.open[t] = true
	return t
}

// hasUnjudgedTest reports whether the verdict of an open test, or of an owner that is a test, has yet to begin.
func (s *Stage) hasUnjudgedTest() bool {
	owner := s.Owner()
	defer owner.lock()()
	for t := range s.tests.open {
		if !t.isJudged {
			return true
		}
	}
	return s.OwnerIsTest && !owner.isJudged
}

// BeginSuite says that the tests with the name of t begin now. Earlier findings remain the owner's.
func (t *Test) BeginSuite() {
	t.End(Verdict{Report: t.Report()}, false)
	defer t.lock()()
	t.isSuite = true
}

// IsShared reports whether the cluster has outlived a test.
func (s *Stage) IsShared() bool {
	s.tests.mu.Lock()
	defer s.tests.mu.Unlock()
	return !s.tests.past.ended.IsZero()
}

// AwaitsVerdict reports whether a verdict will depend on the cluster's last report.
func (s *Stage) AwaitsVerdict() bool {
	owner := s.Owner()
	defer owner.lock()()
	return s.RequireNoLoss || len(s.tests.open) > 0 || (s.OwnerIsTest && !owner.isJudged)
}

// End follows the last verdict of t, and forgets what t has set up. Tests that begin later ignore the records and the
// findings so far. alone is set if the other open tests are parents of t, or wait in t.Parallel.
func (t *Test) End(v Verdict, alone bool) {
	s := t.stage
	owner := s.Owner()
	if t == owner {
		s.Ledger.ForgetExpectations()
	}
	skip := s.Ledger.FromNow(s.Peek)
	accidents := len(s.happenedSoFar())
	defer t.lock()()
	answered := t.answer(v)
	s.tests.past = past{skip: skip, seen: s.tests.past.seen.with(seenIn(v.Report)), ended: time.Now(), accidents: accidents}
	delete(s.tests.open, t)
	for _, other := range s.tests.named {
		if !s.tests.open[other] { // This is the owner, or a process between two of its tests.
			other.past.seen = other.past.seen.with(answered)
		}
	}
	waiting := 0
	for other := range s.tests.open {
		if alone && other.waitsFor(t) {
			other.past.seen = other.past.seen.with(answered)
			other.past.ended = s.tests.past.ended
			other.past.accidents = accidents
			waiting++
		}
	}
	// The end of one test must not come between the attempts of another one.
	if waiting == len(s.tests.open) {
		s.Ledger.EndTests()
	}
	kept := t.past.seen
	t.past = s.tests.past
	switch { // A last NoLoss must still fail for what no test has answered for.
	case t == owner:
		t.past.seen = kept
	case t.isSuite:
		t.past.seen = kept.with(seenOf(lists.Filter(v.Report.Findings, isLossOfClient)))
	}
	t.began = t.past.ended
	for _, calls := range t.sent {
		calls.End()
	}
	t.progress = progress{}
}

// EndOfFinishedTests is the time before which all events belong to finished tests, whichever of the open tests asks.
func (s *Stage) EndOfFinishedTests() time.Time {
	s.tests.mu.Lock()
	defer s.tests.mu.Unlock()
	ended := s.tests.past.ended
	for t := range s.tests.open {
		if t.past.ended.Before(ended) {
			ended = t.past.ended
		}
	}
	return ended
}

// waitsFor reports whether the open test t waits in t.Parallel, given that running runs alone.
func (t *Test) waitsFor(running *Test) bool { return t.name != "" && !t.isParentOf(running) }

// removeFrom returns a copy of a report without the findings and the events of earlier tests. An event stays if a
// remaining finding blames it, or if its broker was still down.
func (p past) removeFrom(r *audit.Report) *audit.Report {
	own := p.seen.removeFrom(r)
	blamed := map[int64]bool{}
	for _, f := range own.Findings {
		for _, seq := range f.Events {
			blamed[seq] = true
		}
	}
	outages := map[int32]int64{} // by broker
	for _, e := range r.Timeline {
		switch {
		case !e.Time.Before(p.ended):
		case e.Kind == audit.NodeDown:
			outages[e.Broker] = e.Seq
		case e.Kind == audit.NodeUp:
			delete(outages, e.Broker)
		}
	}
	own.Timeline = lists.Filter(r.Timeline, func(e audit.Event) bool {
		return !e.Time.Before(p.ended) || blamed[e.Seq] || outages[e.Broker] == e.Seq
	})
	return own
}
