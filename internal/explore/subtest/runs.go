package subtest

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing" //nolint:depguard // This package makes subtests.
)

// Runs makes the subtests of an exploration. The flags of go test choose which runs begin. Each repetition of such a run then
// takes place too, so the name of any of its subtests leads to the same verdict.
//
// No subtest has a "#" in its name, because t.TempDir would keep it, and it ends the path of a URI.
type Runs struct {
	t       *testing.T
	pattern string
	*siblings
	// begun has the names of the runs that go test has chosen.
	begun sync.Map
}

// siblings is what the explorations of one test share. Their runs may have the same names, and -run may choose a run of any.
type siblings struct {
	taken     sync.Map // the names of all subtests
	hasChosen atomic.Bool
}

// siblingsByTest has an entry for each running test that explores.
var siblingsByTest sync.Map

// NewRuns returns the runs of a test. pattern is the value of -run.
func NewRuns(t *testing.T, pattern string) *Runs {
	shared, isKnown := siblingsByTest.LoadOrStore(t, &siblings{})
	if !isKnown {
		t.Cleanup(func() { siblingsByTest.Delete(t) })
	}
	return &Runs{t: t, pattern: pattern, siblings: shared.(*siblings)}
}

// RequireChoice fails the test at its end, unless go test has chosen a run of one of its explorations by then.
func (r *Runs) RequireChoice(failure string) {
	r.t.Helper()
	r.t.Cleanup(func() {
		r.t.Helper()
		if !r.hasChosen.Load() {
			r.t.Error(failure)
		}
	})
}

// Has reports whether the test has a run with some name, also from an earlier exploration.
func (r *Runs) Has(name string) bool {
	_, isTaken := r.taken.Load(spell(name))
	return isTaken
}

// Run is like t.Run with name+variant. A variant, such as "/alone", says why a run is repeated.
func (r *Runs) Run(name, variant string, test func(*testing.T)) {
	if _, isRepetition := r.begun.Load(name); isRepetition {
		// Without a level of its own, a repetition would have another name, and a pattern for that leaves out the first run.
		r.Force(name+cmp.Or(variant, "/again"), test)
		return
	}
	r.t.Run(r.unique(r.asNamed(spell(name+variant))), func(t *testing.T) {
		r.begun.Store(name, true)
		r.hasChosen.Store(true)
		test(t)
	})
}

// Force runs a subtest even if the flags of go test leave it out.
func (r *Runs) Force(name string, test func(*testing.T)) {
	force(r.t, r.pattern, r.unique(spell(name)), test)
}

// spell returns the name that a run has as a subtest.
func spell(name string) string { return strings.ReplaceAll(name, "#", "_") }

// unique numbers a name that is taken. Otherwise go test would do that, as in name#01. The number is a level of its own, so
// that -run chooses the subtest together with its namesake.
func (r *Runs) unique(name string) string {
	free := name
	for n := 2; ; n++ {
		if _, isTaken := r.taken.LoadOrStore(free, true); !isTaken {
			return free
		}
		free = fmt.Sprint(name, "/", n)
	}
}

// asNamed adds to the name of a run the further levels that -run spells out, as in NAME/alone. Otherwise go test would apply
// those levels to the subtests of the user's function, and leave them out.
func (r *Runs) asNamed(name string) string {
	for _, prefix := range prefixes(r.t.Name(), r.pattern) {
		if strings.HasPrefix(prefix, name+"/") {
			return strings.TrimRight(prefix, "/")
		}
	}
	return name
}

// Command returns the command that chooses one run and no other test. For "", it chooses all runs.
func (r *Runs) Command(name string) string {
	pattern := patternOf(strings.TrimSuffix(r.t.Name()+"/"+spell(name), "/"))
	return "go test " + tagsFlag() + "-run '" + strings.ReplaceAll(pattern, "'", ".") + "'"
}

// patternOf returns the value of -run for one test. go test matches each level of a name by itself.
func patternOf(test string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
}

// tagsFlag returns the flag for the build tags of this test, or "". Without them, go test may find no test, and pass.
func tagsFlag() string {
	if info, known := debug.ReadBuildInfo(); known {
		for _, s := range info.Settings {
			if s.Key == "-tags" {
				return "-tags " + s.Value + " "
			}
		}
	}
	return ""
}
