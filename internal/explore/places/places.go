// Package places says where the goroutines of a Go test's run are, or the threads of an adapter, which explains a hang.
package places

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"runtime/pprof"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
)

const (
	maxLines = 10
	// maxTestLines is the test function's part of maxLines.
	maxTestLines = 4
)

// After looks, after a delay, at the calling goroutine and at all that descend from it from now on. Call result once:
// it returns the lines that describe them, or cancels the look if the delay is not over.
func After(delay time.Duration) (result func() []string) {
	look := Follow()
	seen := make(chan []string, 1)
	timer := time.AfterFunc(delay, func() { seen <- look() })
	return func() []string {
		if timer.Stop() {
			return nil
		}
		return <-seen
	}
}

// Follow marks the calling goroutine, and all that descend from it from now on. look returns the lines that describe them.
func Follow() (look func() []string) {
	label := rand.Text() // A goroutine inherits the labels of the one that starts it.
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("minikafka", label)))
	return func() []string { return describe(stacksWith(label)) }
}

// describe begins with the test function. The other goroutines get a line for each place, the likely causes first.
func describe(stacks []stack) (lines []string) {
	slices.SortStableFunc(stacks, func(a, b stack) int { return cmp.Compare(a.rank(), b.rank()) })
	var others []string
	units := map[string]string{}
	goroutines := map[string]int{}
	for _, s := range stacks {
		trail := s.trail()
		switch {
		case len(trail) == 0:
		case s.subject() != "" && lines == nil:
			lines = []string{s.subject() + " was in " + trail[0]}
			for _, caller := range trail[1:min(len(trail), maxTestLines)] {
				lines = append(lines, "  from "+caller)
			}
		case !s.isOfCluster():
			place := trail[0]
			if len(trail) > 1 {
				place += ", from " + trail[1]
			}
			if goroutines[place] == 0 {
				others = append(others, place)
			}
			goroutines[place] += s.goroutines
			units[place] = s.unit()
		}
	}
	lines = append(lines, lists.Map(others, func(place string) string { return wereIn(goroutines[place], units[place], place) })...)
	if len(lines) > maxLines {
		const shown = maxLines - 1
		return append(lines[:shown], fmt.Sprintf("other %ss were in %d more places", units[others[len(others)-1]], len(lines)-shown))
	}
	return lines
}

func wereIn(count int, unit, place string) string {
	if count == 1 {
		return "a " + unit + " was in " + place
	}
	return fmt.Sprintf("%d %ss were in %s", count, unit, place)
}
