// Package places says where the goroutines of a Go test's run are, which explains a hang.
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
	label := rand.Text() // A goroutine inherits the labels of the one that starts it.
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("minikafka", label)))
	seen := make(chan []string, 1)
	timer := time.AfterFunc(delay, func() { seen <- describe(stacksWith(label)) })
	return func() []string {
		if timer.Stop() {
			return nil
		}
		return <-seen
	}
}

// describe begins with the test function. The other goroutines get a line for each place, the likely causes first.
func describe(stacks []stack) (lines []string) {
	slices.SortStableFunc(stacks, func(a, b stack) int { return cmp.Compare(a.rank(), b.rank()) })
	var others []string
	goroutines := map[string]int{}
	for _, s := range stacks {
		trail := s.trail()
		switch {
		case len(trail) == 0:
		case s.isTest():
			lines = []string{"the test was in " + trail[0]}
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
		}
	}
	lines = append(lines, lists.Map(others, func(place string) string { return wereIn(goroutines[place], place) })...)
	if len(lines) > maxLines {
		const shown = maxLines - 1
		return append(lines[:shown], fmt.Sprintf("other goroutines were in %d more places", len(lines)-shown))
	}
	return lines
}

func wereIn(goroutines int, place string) string {
	if goroutines == 1 {
		return "a goroutine was in " + place
	}
	return fmt.Sprintf("%d goroutines were in %s", goroutines, place)
}
