package subtest

import (
	"slices"
	"sync"
	"testing" //nolint:depguard // This package makes subtests.
)

// Outer finds out whether a run has failed the test that called Explore, instead of its own subtest. A subtest that
// fails also fails its parent, so the parent's state alone does not show that.
type Outer struct {
	t         *testing.T
	hadFailed bool // before the first run

	mu       sync.Mutex // guards the following
	runs     []*testing.T
	endedRun bool
}

// WatchOuter begins to watch a test.
func WatchOuter(t *testing.T) *Outer { return &Outer{t: t, hadFailed: t.Failed()} }

// Add notes the subtest of a run.
func (o *Outer) Add(run *testing.T) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.runs = append(o.runs, run)
}

// NoteExit takes a run whose function has neither returned nor panicked. It reports whether FailNow of the outer test has ended it.
func (o *Outer) NoteExit(run *testing.T) bool {
	if run.Failed() || run.Skipped() || !o.t.Failed() {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.endedRun = true
	return true
}

// WasFailed reports whether a run has failed the outer test directly. Call it after the last run.
func (o *Outer) WasFailed() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	isNew := o.t.Failed() && !o.hadFailed
	return o.endedRun || (isNew && !slices.ContainsFunc(o.runs, (*testing.T).Failed))
}
