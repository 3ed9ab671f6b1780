package defects_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/server/audit"
)

// A habit is an ordinary way to use a library, with the defects that such a program can meet.
type habit struct {
	library, name string
	// release is that of the library, or "" for the current one.
	release string
	// adapter is the program in the directory adapters, which gets the habit's name. If it is "", the library's program in
	// integration/libraries runs with these settings.
	adapter     string
	settings    []string
	withoutKeys bool
	defects     []defect
}

// A defect is an entry of FOUND.md.
type defect struct {
	// title is its bold text.
	title string
	// kind is the finding that it causes, and words are a part of that finding, if the kind has other causes too.
	kind  audit.Kind
	words string
	// shownBy is a workload or a run that shows it. If it is "", the whole test must lack that finding.
	shownBy string
	// mayShow allows that finding all the same, because it can come by chance or for another reason. It does not count.
	mayShow bool
}

func (d defect) isShown() bool { return d.shownBy != "" }

func (d defect) isHidden() bool { return !d.isShown() && !d.mayShow }

// runsWith returns the runs that have the finding of the defect.
func (d defect) runsWith(r *producertest.Report) (names []string) {
	for _, run := range r.Runs {
		for _, f := range run.Findings {
			if strings.HasPrefix(run.Name, d.shownBy) && judge.KnownAs(f.Kind) == d.kind && strings.Contains(f.String(), d.words) {
				names = append(names, run.Name)
			}
		}
	}
	return slices.Compact(names)
}

// TestProducerTestShowsKnownDefects gives the producer test a program with each habit.
func TestProducerTestShowsKnownDefects(t *testing.T) {
	if !libraries.HasFlag() {
		t.Skip("it takes a minute for each program: run make producers")
	}
	for _, c := range libraries.Chosen(t) {
		for _, h := range habits {
			if h.library == c.Name {
				t.Run(strings.TrimSuffix(c.Name+"-"+h.name+"@"+h.release, "@"), func(t *testing.T) { h.check(t, h.install(t, c)) })
			}
		}
	}
}

func (h habit) check(t *testing.T, test libraries.ProducerTest) {
	if !slices.ContainsFunc(h.defects, defect.isHidden) {
		test.Only = lists.Map(lists.Filter(h.defects, defect.isShown), func(d defect) string { return d.shownBy })
	}
	r := test.Run(t)
	for _, d := range h.defects {
		runs := d.runsWith(r)
		for try := 2; try <= 10 && d.isShown() && len(runs) == 0; try++ { // Many of these defects are races.
			t.Logf("%q needs try %d", d.title, try)
			test.Only = []string{d.shownBy}
			runs = d.runsWith(test.Run(t))
		}
		t.Logf("%q shows in %v", d.title, runs)
		switch {
		case d.isShown() && len(runs) == 0:
			t.Errorf("%s no longer shows %q", d.shownBy, d.title)
		case d.isHidden() && len(runs) > 0:
			t.Errorf("%v may show %q: read the finding, and correct the defect's row", runs, d.title)
		}
	}
}

func (h habit) install(t *testing.T, c libraries.Client) libraries.ProducerTest {
	if h.adapter != "" {
		return libraries.ProducerTest{Program: h.installAdapter(t)}
	}
	golang := ""
	if c.Module != "" && h.release == "" {
		golang = libraries.BuildGolang(t)
	}
	p := c.Program(t, golang)
	if h.release != "" {
		p = c.Release(t, p, h.release)
	}
	p.Env = append(p.Env, "ONE_KEY=1", "SETTINGS="+strings.Join(h.settings, "\n"))
	return libraries.ProducerTest{Program: p, Mode: "produce", WithoutKeys: h.withoutKeys}
}

func (h habit) installAdapter(t *testing.T) libraries.Program {
	source := "./adapters/" + h.adapter
	switch filepath.Ext(h.adapter) {
	case ".js":
		var old []string
		if h.release != "" {
			old = append(old, advice.Libraries[h.library].Safe.Library+"@"+h.release)
		}
		return libraries.Program{Command: []string{"node", source, h.name}, Env: install.Node(t, old...)}
	case ".py":
		return libraries.Program{Command: []string{"python3", source, h.name}, Env: install.Python(t)}
	}
	binary := filepath.Join(t.TempDir(), h.adapter)
	install.Output(t, "go", "build", "-o", binary, source)
	return libraries.Program{Command: []string{binary, h.name}}
}

func allDefects() (all []defect) {
	for _, h := range habits {
		all = append(all, h.defects...)
	}
	return append(all, withoutAProgram...)
}

func readEvidence(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/evidence/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEachDefectOfAProducerHasARow(t *testing.T) {
	t.Parallel()
	entries := regexp.MustCompile(`(?m)^(?:- )?\*\*([^*]+?)\.?\*\*`)
	otherSections := regexp.MustCompile(`^(Consumers|Frameworks|Kafka's own)`)
	notInstalled := regexp.MustCompile(`^(rskafka|krafka|kafka-ts) `)
	rows := lists.Map(allDefects(), func(d defect) string { return d.title })
	for section := range strings.SplitSeq(readEvidence(t, "FOUND.md"), "\n## ") {
		for _, entry := range entries.FindAllStringSubmatch(section, -1) {
			title := entry[1]
			if i := slices.Index(rows, title); i >= 0 {
				rows = slices.Delete(rows, i, i+1)
			} else if !otherSections.MatchString(section) && !notInstalled.MatchString(title) {
				t.Errorf("habits_test.go has no row for %q", title)
			}
		}
	}
	if len(rows) > 0 {
		t.Errorf("FOUND.md has no entries for the rows %q", rows)
	}
}

func TestAccuracyCountsTheDefects(t *testing.T) {
	t.Parallel()
	all := allDefects()
	want := fmt.Sprintf("shows %d of the %d", len(lists.Filter(all, defect.isShown)), len(all))
	if !strings.Contains(readEvidence(t, "ACCURACY.md"), want) {
		t.Errorf("ACCURACY.md does not say that the producer test %s defects", want)
	}
}
