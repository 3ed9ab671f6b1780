package virtual

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// exploration is the result of one process.
type exploration struct {
	took, cpu time.Duration
	// mistakes are sorted, and read as in "no-leader: Lost".
	mistakes []string
}

var (
	subtest = regexp.MustCompile(`^=== \w+ +TestProducer(?:/([\w-]+)@)?`)
	finding = regexp.MustCompile(`^ +(?:\S+\.go:\d+: )?(Lost|Duplicated|Hung)\b`)
)

func explore(b *testing.B, flags string) exploration {
	cmd := command(b, flags)
	begin := time.Now()
	out, err := cmd.CombinedOutput()
	if !strings.Contains(string(out), "runs with an accident") {
		b.Errorf("%s has ended with %v, and without a summary:\n%s", flags, err, out)
		return exploration{}
	}
	e := exploration{took: time.Since(begin), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	mistakes := map[string]bool{}
	accident := ""
	for line := range strings.Lines(string(out)) {
		if m := subtest.FindStringSubmatch(line); m != nil {
			accident = m[1]
		} else if m := finding.FindStringSubmatch(line); m != nil && accident != "" {
			mistakes[accident+": "+m[1]] = true
		}
	}
	e.mistakes = slices.Sorted(maps.Keys(mistakes))
	return e
}

// BenchmarkExplore explores a safe and a careless producer of each library in both kinds of time. It fails unless both find
// the same kinds of mistakes in the same accidents.
func BenchmarkExplore(b *testing.B) {
	var subjects []string
	for _, name := range slices.Sorted(maps.Keys(producers)) {
		subjects = append(subjects, "-library="+name, "-library="+name+" -careless")
	}
	inRealTime := make([]exploration, len(subjects))
	var all sync.WaitGroup
	for i, flags := range subjects { // These mostly wait, so they share the machine.
		all.Go(func() { inRealTime[i] = explore(b, flags+" -real-time") })
	}
	all.Wait()
	for i, flags := range subjects {
		slow := inRealTime[i]
		fast := explore(b, flags)
		fmt.Fprintf(os.Stdout, "%-32s real %5.1f s, virtual %4.1f s (CPU %.1f s), ratio %3.0f, mistakes %q\n",
			flags, slow.took.Seconds(), fast.took.Seconds(), fast.cpu.Seconds(), slow.took.Seconds()/fast.took.Seconds(), fast.mistakes)
		if !slices.Equal(slow.mistakes, fast.mistakes) {
			b.Errorf("%s: real time finds %q", flags, slow.mistakes)
		}
		if strings.HasSuffix(flags, "-careless") && len(fast.mistakes) == 0 {
			b.Errorf("%s: no mistake was found", flags)
		}
	}
	for b.Loop() {
	}
}
