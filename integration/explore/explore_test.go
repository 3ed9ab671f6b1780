package explore_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
)

var (
	all     = flag.Bool("all", false, "explore all programs, not only a sample")
	runs    = flag.Int("runs", 10, "most runs of each correct program")
	replays = flag.Int("replays", 0, "how often to replay the finding of each careless program")
	built   = flag.String("built", "", "folder with a minikafka to test instead of this one")
	more    = flag.String("more", "", "further flags for the frameworks, such as --parallel=2")
)

// noBuiltInAddress keeps explore away from localhost:9092.
const noBuiltInAddress = "MINIKAFKA_LISTEN=127.0.0.1:0"

// program is a function in a file.
type program struct {
	folder     string // "" means programs
	file, name string
	args       []string
	// want matches the name and the finding of a run; "" for a correct program.
	want   string
	flags  []string
	topic  string // "" means orders:2
	sample bool
	// release is an old one of a library for Go or Node, as in go get or npm install.
	release string
}

// command builds the program, and returns its command line and environment.
func (p program) command(t testing.TB, bin string) (args, env []string) {
	t.Helper()
	folder := cmp.Or(p.folder, "programs")
	switch path := filepath.Join(folder, p.file); filepath.Ext(path) {
	case ".py":
		return []string{"python3", path, p.name}, install.Python(t)
	case ".js":
		return []string{"node", path, p.name}, install.Node(t, strings.Fields(p.release)...)
	case ".java":
		return append(install.Java(t, path, "org.apache.kafka:kafka-clients:4.4.0"), p.name), nil
	}
	if p.release != "" {
		bin = t.TempDir()
		install.Output(t, "go", "build", install.GoRelease(t, bin, p.release), "-o", filepath.Join(bin, folder), "./"+folder+"/golang")
	}
	return []string{filepath.Join(bin, folder), p.name}, nil
}

// explorer returns a function that explores the program with further flags.
func (p program) explorer(t testing.TB, bin string) func(flags ...string) *report.Report {
	args, env := p.command(t, bin)
	return func(flags ...string) (r *report.Report) {
		t.Helper()
		line := slices.Concat([]string{"explore", "--json", "--with-parent", "--topic=" + cmp.Or(p.topic, "orders:2"), "--set=min.insync.replicas=2"}, flags, p.flags, args, p.args)
		cmd := exec.CommandContext(t.Context(), filepath.Join(bin, "minikafka"), line...)
		cmd.Env, cmd.Stderr = slices.Concat(os.Environ(), env, []string{noBuiltInAddress}), t.Output()
		out, err := cmd.Output()
		if json.Unmarshal(out, &r) != nil || r.Fails() != (err != nil) {
			t.Fatalf("%v: %s", err, out)
		}
		logReport(t, r)
		return r
	}
}

func logReport(t testing.TB, r *report.Report) {
	t.Helper()
	t.Logf("%s %s (%v) %v %s", r.Normal(), r.Tally(), r.Took, r.Outputs, r.Undecided)
	for _, f := range r.Findings {
		t.Logf("%s; %s; fix: %s; %v", f.Title, f.Why, f.Fix, f.Runs)
	}
	if len(r.Notes) > 0 {
		t.Log(strings.Join(r.Notes, "\n"))
	}
}

// expectNoFinding checks the report about a correct program. Runs that gave up or were not reached prove nothing.
func expectNoFinding(t *testing.T, r *report.Report) {
	t.Helper()
	var completed, gaveUp int
	for _, run := range r.Runs {
		switch {
		case run.Fails():
			t.Errorf("%s\n%s", run.Verdict(), run.Details())
		case run.Outcome == judge.GaveUp:
			gaveUp++
		case run.Happened():
			completed++
		}
	}
	t.Logf("%d runs have completed their work in spite of an accident, and %d gave up", completed, gaveUp)
	// A service with a short time limit rightly refuses a call in each outage, and those are most of the accidents.
	if completed == 0 || 4*completed < gaveUp {
		t.Error("too few runs have completed their work")
	}
}

// tally counts the replays of a test and its subtests, and those that repeat their finding.
type tally struct{ ran, repeated atomic.Int64 }

// newTally fails the test at its end if fewer than percent of its replays have repeated their finding.
func newTally(t *testing.T, percent int64) *tally {
	replays := &tally{}
	t.Cleanup(func() {
		ran, repeated := replays.ran.Load(), replays.repeated.Load()
		t.Logf("%d of %d replays have repeated their finding", repeated, ran)
		if repeated*100 < ran*percent {
			t.Errorf("fewer than %d in 100 replays have repeated their finding", percent)
		}
	})
	return replays
}

// replay repeats a run n times, and counts the replays that show its finding.
func (c *tally) replay(t *testing.T, try func(...string) *report.Report, run *report.Run, n int, shows func(*report.Run) bool) {
	t.Helper()
	if n == 0 {
		return
	}
	r := try(append(slices.Repeat([]string{"--only=" + run.Name}, n), "--budget=1h")...)
	if len(r.Runs) != n {
		t.Errorf("%d replays ran, want %d", len(r.Runs), n)
	}
	for _, again := range r.Runs {
		c.ran.Add(1)
		if shows(again) {
			c.repeated.Add(1)
		} else {
			t.Logf("a replay has missed the finding: %s", again.Verdict())
		}
	}
}

// shownBy reports whether a run has the program's finding.
func (p program) shownBy(r *report.Run) bool {
	return regexp.MustCompile("(?s)" + p.want).MatchString(r.Name + " " + r.Verdict() + "\n" + r.Output)
}

// buildCommand returns a folder with the command.
func buildCommand(t testing.TB) string {
	if *built != "" {
		return *built
	}
	bin := t.TempDir()
	install.Output(t, "go", "build", "-C", "../..", "-o", bin, "./cmd/minikafka")
	return bin
}

// build returns a folder with the command and the Go programs of a folder.
func build(t testing.TB, folder string) string {
	bin := buildCommand(t)
	install.Output(t, "go", "build", "-o", filepath.Join(bin, folder), "./"+folder+"/golang")
	return bin
}

func TestPrograms(t *testing.T) {
	t.Parallel()
	bin := build(t, "programs")
	each := func(group string, programs []program, test func(*testing.T, program)) {
		for _, p := range programs {
			if *all || p.sample {
				t.Run(group+"/"+p.file+"/"+p.name, func(t *testing.T) { t.Parallel(); test(t, p) })
			}
		}
	}
	each("careless", careless, func(t *testing.T, p program) {
		try := p.explorer(t, bin)
		r := try("--runs=10")
		first := slices.IndexFunc(r.Runs, p.shownBy)
		if first < 0 || !r.Fails() {
			t.Fatalf("no finding matches %s", p.want)
		}
		t.Logf("found by run %d", first+1)
		newTally(t, 99).replay(t, try, r.Runs[first], *replays, p.shownBy)
	})
	each("correct", correct, func(t *testing.T, p program) {
		expectNoFinding(t, p.explorer(t, bin)(fmt.Sprint("--runs=", *runs)))
	})
	each("defects", defects, func(t *testing.T, p program) {
		if !slices.ContainsFunc(p.explorer(t, bin)().Runs, p.shownBy) {
			t.Errorf("no run matches %s", p.want)
		}
	})
}
