package engine

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// Test is what one test has set up in a cluster, and what it has seen of the audit. After [Test.End], the same value
// stands for the next test. Tests that run at the same time have one value each.
//
// The cluster's [Stage.Owner] is a Test too. It is the only one unless tests share the cluster, and otherwise
// has what the suite does outside its tests.
type Test struct {
	stage *Stage
	// name and began are only set by [Stage.BeginTest].
	name  string
	began time.Time

	// The mutex of the stage's tests guards the following.
	past           past
	idsVisible     bool
	framework      string // see [Test.NoteFramework]
	hasShownGroups bool   // see [Test.NoteFailure]
	progress
}

// progress is what [Test.End] forgets.
type progress struct {
	expected []auditor.Expectation  // those of the owner are in the ledger instead, and count for every report
	topics   []string               // those with a call of [Test.Expect]
	sent     map[string]*sent.Calls // by topic
	accepted []audit.Kind
	faults   []*faults.Handle
	cutOff   []int32 // brokers that a wait for a leader has returned although they were cut off
	site     string  // see [Test.NoteSite]

	seen        seen              // what later tests inherit
	seenFailing seen              // only what was seen as a finding that can fail a test
	seenSurplus map[surplus]int64 // It is never changed.
	caused      basis.Origins     // the part of seen that has arisen since it began

	repeat     bool // NoLoss has passed before an accident was over
	isInformed bool // It has got a report or warnings since its last promise.
	isEnding   bool // Its verdict has begun.
}

// tests are the tests of a stage.
type tests struct {
	mu    sync.Mutex // guards the following, and the fields of each Test
	named map[string]*Test
	open  map[*Test]bool // those that have begun and not ended, without the owner
	past  past           // at the latest end of a test
}

// Owner returns the test or the suite that has started the cluster.
func (s *Stage) Owner() *Test { return s.Test("") }

// Test returns the test to which another process has given a name. If the name is new, the test has begun when the
// latest one ended.
func (s *Stage) Test(name string) *Test {
	s.tests.mu.Lock()
	defer s.tests.mu.Unlock()
	if s.tests.named[name] == nil {
		s.tests.named[name] = &Test{stage: s, past: s.tests.past}
	}
	if name != "" {
		s.tests.open[s.tests.named[name]] = true
	}
	return s.tests.named[name]
}

func (t *Test) lock() (unlock func()) {
	t.stage.tests.mu.Lock()
	return t.stage.tests.mu.Unlock
}

// NoteSite records the line of the test that asks for a check, unless it is "". A failure begins with the latest one, if no
// call of Sent has its record.
func (t *Test) NoteSite(site string) {
	defer t.lock()()
	t.site = cmp.Or(site, t.site)
}

// NoteFramework records the framework that configures the test's clients, so that reports show the safe config in its spelling.
func (t *Test) NoteFramework(framework string) {
	defer t.lock()()
	t.framework = framework
}

// now returns a copy of the test's progress, which needs no lock.
func (t *Test) now() progress {
	defer t.lock()()
	p := t.progress
	p.sent = maps.Clone(p.sent)
	p.faults = slices.Clone(p.faults)
	return p
}

// Expect tells the audit what is meant to arrive during the test.
func (t *Test) Expect(x auditor.Expectation) error {
	isOwner := t == t.stage.Owner()
	defer t.lock()()
	if err := t.expect(x, isOwner); err != nil {
		return err
	}
	if !slices.Contains(t.topics, x.Topic) {
		t.topics = append(t.topics, x.Topic)
	}
	t.isInformed = false
	return nil
}

// expect is [Test.Expect] for a caller that holds the lock.
func (t *Test) expect(x auditor.Expectation, isOwner bool) error {
	s := t.stage
	x = t.past.since(x)
	if isOwner {
		return s.Expect(x)
	}
	err := s.Ledger.CheckExpectation(x)
	if err == nil {
		t.expected = append(t.expected, x)
	}
	return err
}

// Audit makes a report for the test to look at, on all topics or on some. The expectations count only for this report.
func (t *Test) Audit(topics []string, expected ...auditor.Expectation) *audit.Report {
	r := t.Report(expected...)
	unlock := t.lock()
	t.isInformed = true
	t.repeat = t.repeat && len(topics) > 0
	unlock()
	if len(topics) > 0 {
		r = r.Only(topics...)
	}
	return t.Show(r)
}

// Report makes a report with the findings of all tests, after [Stage.Settle]. It does not count as a look at the audit.
func (t *Test) Report(expected ...auditor.Expectation) *audit.Report {
	own := slices.Clone(t.now().expected)
	for _, x := range expected {
		own = slices.DeleteFunc(own, func(replaced auditor.Expectation) bool { return replaced.Topic == x.Topic && replaced.Sent == nil })
	}
	settled := t.stage.HasEnded() || t.stage.Settle()
	r := t.stage.AuditLogs(append(own, expected...)...)
	if !settled {
		auditor.Omit(r, unsettled, "it is still under way")
	}
	return r
}

// Own returns a report without the findings that earlier tests have seen, and without their events.
func (t *Test) Own(r *audit.Report) *audit.Report {
	defer t.lock()()
	return t.past.removeFrom(r)
}

// Show is like [Test.Own], but records that the test sees the findings. The report says if some are left out.
func (t *Test) Show(r *audit.Report) *audit.Report {
	own := t.Own(r)
	if own.Count(audit.Kinds()...) < r.Count(audit.Kinds()...) {
		own.Limits = append(slices.Clone(own.Limits), "The findings that earlier tests have seen are left out.")
	}
	defer t.lock()()
	t.see(r)
	return own
}
