package scenario

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

func TestInputComesJustBeforeATimedCommit(t *testing.T) {
	t.Parallel()
	// Without faults, the consumer was ready 1 s after its creation, and committed after 5 s.
	const s = time.Second
	untilCommit := watch.Durations{watch.FirstLookup: 5 * s, watch.FirstPosition: 4 * s}
	created := time.Now()
	for name, c := range map[string]struct {
		ready, now time.Duration
		single     bool
		want       string
	}{
		"as before":     {s, s, false, "[4.6s 4.9s 4.9s]"},
		"ready later":   {2 * s, 2 * s, false, "[4.6s 4.9s 5.9s]"},
		"ready earlier": {s / 2, s / 2, false, "[4.1s 4.4s 4.9s]"},
		"a call":        {s / 2, 2 * s, true, "[4.6s]"},
		"a late call":   {s, 11 * s, true, "[14.6s]"},
	} {
		var got []time.Duration
		for _, at := range (commitTimer{created, created.Add(c.ready), untilCommit}).inputTimes(created.Add(c.now), c.single) {
			got = append(got, at.Sub(created))
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: input comes at %v, want %s", name, got, c.want)
		}
	}
}

func TestEachAccidentIsTried(t *testing.T) {
	t.Parallel()
	for _, s := range accident.Definitions {
		if _, err := Named(string(s.Kind)); err != nil {
			t.Errorf("add %s to Accidents", s.Kind)
		}
	}
}

func FuzzStepNames(f *testing.F) {
	for _, name := range []string{"pause@orders/1#3", "pause@a.b#1", "kill-before-write@EndTxn#2", "pause@EndTxn/any#2", "pause@orders#0", "deploy@ready", "bad-record@garbage#1"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if s, err := Parse(name); err == nil {
			if again, err := Parse(s.String()); again != s {
				t.Errorf("%q is %v, which is %v: %v", name, s, again, err)
			}
		}
	})
}

func TestEntriesAreComplete(t *testing.T) {
	t.Parallel()
	for _, a := range Accidents {
		needsFunction := len(a.Moments) > 0 || accident.DefinitionOf(a.Name).Kind == ""
		if a.Applies == nil || (needsFunction && (a.Stage == nil || a.Story == "")) {
			t.Errorf("%v lacks Applies, Stage or Story", a)
		}
		if a.TimesInputAt != "" && !slices.Contains(a.Moments, a.TimesInputAt) {
			t.Errorf("%v times its input at %s, which is none of its moments", a, a.TimesInputAt)
		}
	}
}

// TestReferenceHasEveryAccident compares the tables of accidents and points in the reference with [Accidents].
func TestReferenceHasEveryAccident(t *testing.T) {
	t.Parallel()
	const page = "docs/reference/EXPLORE.md"
	text, err := os.ReadFile("../../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, accidents, _ := strings.Cut(string(text), "## Accidents")
	accidents, points, _ := strings.Cut(accidents, "## Points")
	points, _, _ = strings.Cut(points, "## Options")

	var want, got []string
	for _, a := range Accidents {
		switch {
		case accident.DefinitionOf(a.Name).Kind != "": // docs/reference/ACCIDENTS.md has it
		case a.Planned == OnRequest:
			want = append(want, fmt.Sprintf("`%v`, only with `--also`", a))
		case a.Option != nil:
			want = append(want, fmt.Sprintf("`%v`, only with `%s`", a, strings.ReplaceAll(a.Option.Name, " and ", "` and `")))
		default:
			want = append(want, fmt.Sprintf("`%v`", a))
		}
	}
	for _, row := range regexp.MustCompile("(?m)^\\| (`.*?) \\|").FindAllStringSubmatch(accidents, -1) {
		got = append(got, row[1])
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%s has rows for\n%q, want\n%q", page, got, want)
	}

	for m := range momentsInWords {
		row := regexp.MustCompile("(?m)^\\| [^|]*`" + string(m) + "`.*").FindString(points)
		for _, a := range Accidents {
			if listed := strings.Contains(row, "`"+a.String()+"`"); listed != slices.Contains(a.Moments, m) {
				t.Errorf("%s is wrong about whether %v happens at the point %s", page, a, m)
			}
		}
	}
}
