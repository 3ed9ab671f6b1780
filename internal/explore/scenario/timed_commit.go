package scenario

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/explore/watch"
)

// Production has steady traffic, so there every kill interrupts work in progress. A few records of input are done too
// soon for that, unless the accident chooses their time.

const (
	// timedAfter is the time between a delivery and its commit from which that may have come by the clock.
	timedAfter = 500 * time.Millisecond
	// Input comes longLead and shortLead before a commit is due: for a busy machine, and for short tasks.
	longLead  = 400 * time.Millisecond
	shortLead = 100 * time.Millisecond
	// commitWithin is how long after the input a commit may come, and still meet work in progress.
	commitWithin = time.Second
)

// killAfterCommit gives the program its input just before its timer commits, and kills it when that commit is stored.
func killAfterCommit(s Script) error {
	w := s.Watch()
	if !w.Passed(watch.FirstLookup) {
		return nil
	}
	t := commitTimer{created: w.PassedAt(watch.FirstLookup), ready: w.PassedAt(watch.FirstPosition), untilCommit: s.Baseline.UntilCommit}
	times := t.inputTimes(time.Now(), s.Baseline.Inputs == 0) // a call has one record
	// Some clients also commit while they have no input.
	commit := s.Expect(func(q kmsg.Request) bool {
		return q.Key() == kmsg.OffsetCommit.Int16() && w.Passed(watch.FirstDelivery)
	})

	lastInput := time.Now()
	for i, due := range times {
		if s.Receive(commit, time.Until(due)) || s.RunEnded() {
			break
		}
		if s.WriteInput(len(times) - i) {
			lastInput = time.Now()
		}
	}
	if !s.Receive(commit, t.untilCommit[watch.FirstLookup]+s.Timeouts().QuietFor) {
		return nil
	}

	delay := time.Since(lastInput)
	if delay > commitWithin {
		s.Mistimed("a kill during work in progress, because no commit came soon after the input")
	}
	s.Note(fmt.Sprintf("a commit came %v after the last input", delay.Round(10*time.Millisecond)))
	s.StoreRequest()
	return s.Kill()
}

// commitsByTheClock reports whether the first commit comes so long after the input that it may not depend on it.
func commitsByTheClock(b *Baseline, p Point) bool {
	return p.Moment == AtTimer && b.canTimeInput() && b.CommitsAtWork && b.UntilCommit[watch.FirstDelivery] >= timedAfter
}

// commitTimer predicts when a consumer commits by the clock.
type commitTimer struct {
	// created and ready are the times of its milestones FirstLookup and FirstPosition in this run.
	created, ready time.Time
	// untilCommit is what the first run has shown.
	untilCommit watch.Durations
}

// inputTimes returns when to write up to three parts of the input, so that they come just before a commit. Most clients
// start their timer when they are created, and others when they get their partitions, so there are two guesses. A single
// part follows the first.
func (t commitTimer) inputTimes(now time.Time, single bool) []time.Time {
	// The first commit has come after a whole number of intervals, so another one is due as much later.
	period := max(t.untilCommit[watch.FirstLookup], timedAfter)
	early := t.created.Add(t.untilCommit[watch.FirstLookup])
	late := t.ready.Add(t.untilCommit[watch.FirstPosition])
	for early.Add(-shortLead).Before(now) {
		early = early.Add(period)
		late = late.Add(period)
	}
	if single {
		return []time.Time{early.Add(-longLead)}
	}
	if late.Before(early) {
		early, late = late, early
	}
	return []time.Time{early.Add(-longLead), early.Add(-shortLead), late.Add(-shortLead)}
}
