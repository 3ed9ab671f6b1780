package backstage

import (
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

// past is what earlier tests have left behind. It is never changed.
type past struct {
	// skip lets an expectation ignore their records. It is nil if there were no such tests.
	skip func(audit.Expectation) audit.Expectation
	seen seen
	// ended is when the last of them ended.
	ended time.Time
}

// BeginTest returns a test that begins now. Its name is that of package testing, or "".
func (s *Stage) BeginTest(name string) *Test {
	skip := s.Ledger.FromNow(s.Peek)
	s.tests.mu.Lock()
	defer s.tests.mu.Unlock()
	t := &Test{stage: s, name: name, began: time.Now(), past: s.tests.past}
	t.past.skip = skip
	s.tests.open[t] = true
	return t
}

// End forgets what the test has set up. Tests that begin later ignore its records, and the findings that it has seen.
func (t *Test) End() { t.end(false) }

// EndAlone is [Test.End] for a test that has not run beside another one. The other open tests are its parents, or wait in
// t.Parallel. For those that wait, it counts as an earlier test.
func (t *Test) EndAlone() { t.end(true) }

func (t *Test) end(alone bool) {
	s := t.stage
	owner := s.Owner()
	if t == owner {
		s.Ledger.ForgetExpectations()
	}
	t.endSent()
	skip := s.Ledger.FromNow(s.Peek)
	defer t.lock()()
	s.tests.past = past{skip: skip, seen: s.tests.past.seen.with(t.seen), ended: time.Now()}
	owner.past.seen = s.tests.past.seen // It outlives the others.
	delete(s.tests.open, t)
	// The end of a parallel test must not come between the attempts of another one.
	if alone || len(s.tests.open) == 0 {
		written := s.Ledger.EndTests(t.began)
		for other := range s.tests.open {
			if isParent := strings.HasPrefix(t.name, other.name+"/"); !isParent && other.name != "" {
				other.follow(s.tests.past, written)
			}
		}
	}
	t.past = s.tests.past
	t.expected = nil
	t.seen = seen{}
	t.seenFailing = seen{}
	t.pending = pending{}
}

// follow gives a waiting test a later past. In the topics that were not written meanwhile, its own records still count.
func (t *Test) follow(later past, written []string) {
	earlier := t.past.skip
	t.past = later
	if later.skip == nil { // There is no audit.
		return
	}
	t.past.skip = func(x audit.Expectation) audit.Expectation {
		if slices.Contains(written, x.Topic) {
			return later.skip(x)
		}
		return earlier(x)
	}
	for i, x := range t.expected {
		t.expected[i] = t.past.skip(x)
	}
}

// removeFrom returns a copy of a report without the findings that earlier tests have seen, and without their events. An
// event stays if a remaining finding blames it, or if its broker was still down.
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
	own.Timeline = slices.DeleteFunc(slices.Clone(r.Timeline), func(e audit.Event) bool {
		return e.Time.Before(p.ended) && !blamed[e.Seq] && outages[e.Broker] != e.Seq
	})
	return own
}
