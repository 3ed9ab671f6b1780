package scenario

import (
	"fmt"
	"maps"
	"math"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// A handler's mistakes lie between two requests, where no request can begin an accident. So the accidents in this file
// interrupt one instance after the other, each at another time after it has got work.

const (
	// A loop ends after mostInterruptions, or after loopFor, which leaves fewer for a program that starts slowly.
	mostInterruptions = 12
	loopFor           = 40 * time.Second
	// The delays between work and its interruption range from shortestDelay to longestDelay.
	shortestDelay = 2 * time.Millisecond
	longestDelay  = 3 * time.Second
	// A program that needs slowStart to get its first work also needs some time to begin with it, as a cold JVM does.
	slowStart      = 5 * time.Second
	delayAfterSlow = 20 * time.Millisecond
	// idleAfter is how long an instance without a backlog is given to get work all the same.
	idleAfter = 300 * time.Millisecond
)

// partsOfCall are the times at which calls are interrupted, as parts of their usual time. The start of the call's own
// process takes the first part. A call that ends earlier is followed by its interruption at once.
var partsOfCall = []float64{0.8, 0.5, 2, 0.9, 0.65, 0.3}

// loop is a series of interruptions.
type loop struct {
	Script
	// end ends the current instance.
	end func() error
	// seeksResult is set if the delays are to close in on the moment at which an instance stores its first result.
	seeksResult bool
}

// crashLoop aims at the first result of each instance, because a handler with two steps has its gap before or after that.
// A program that reads nothing shows its work only by a result, so its delays begin there.
func crashLoop(s Script) error {
	return loop{Script: s, end: s.Kill, seeksResult: len(s.Baseline.Reads) > 0}.run()
}

// deployLoop only lengthens its delays. A program finishes work after SIGTERM, so results say nothing about the moment.
func deployLoop(s Script) error { return loop{Script: s, end: s.Terminate}.run() }

// canInterrupt is false for a share group, whose broker rightly gives up a record after five deliveries.
func canInterrupt(b *Baseline, p Point) bool {
	consumes := b.Input.Delivered && b.Input.Foreign > 0 && b.Requests["ShareGroupHeartbeat"] == 0
	return p.Moment == AtBusy && (consumes || b.WorksOnCalls())
}

func canDeployInLoop(b *Baseline, p Point) bool { return b.Service && canInterrupt(b, p) }

func (l loop) run() error {
	if l.Baseline.WorksOnCalls() {
		return l.interruptCalls()
	}
	return l.interruptWork()
}

// interruptWork interrupts a program that has a backlog, until that is used up.
func (l loop) interruptWork() error {
	begun := time.Now()
	if !l.awaitWork(true) {
		return nil
	}
	delays := newStaircase(time.Since(begun))
	var results map[string]match.Records
	for range mostInterruptions {
		since := l.Watch().PassedAt(watch.InstanceWork)
		l.Sleep(time.Until(since.Add(delays.delay)))
		if goesOn, err := l.interrupt(fmt.Sprint("the instance had been at work for ", time.Since(since).Round(time.Millisecond))); !goesOn {
			return err
		}
		before := results
		if l.seeksResult {
			results = comparedOutputs(l.Script) // between two instances, so that no lock disturbs the program
		}
		if err := l.StartNext(); err != nil {
			return err
		}
		if !delays.step(!maps.Equal(before, results)) || time.Since(begun) > loopFor || !l.awaitWork(false) {
			break
		}
	}
	return nil
}

// interrupt ends the current instance, and reports whether the loop goes on. It does not if the program has exited by itself.
func (l loop) interrupt(when string) (goesOn bool, _ error) {
	if l.ProgramEnded() || l.RunEnded() {
		return false, nil
	}
	l.Note(when)
	err := l.end()
	return err == nil, err
}

// awaitWork reports whether the current instance has got work. When the backlog is used up, it writes the last input.
// The first instance has work in any case, and may take the whole time limit to start.
func (l loop) awaitWork(isFirst bool) bool {
	end := time.Now().Add(max(loopFor, 2*l.Timeouts().Restart))
	for (isFirst || time.Now().Before(end)) && !l.ProgramEnded() && !l.RunEnded() {
		isDue := isFirst || isWorkDue(l.Script) || l.WriteRestOfInput()
		if l.AwaitWork(idleAfter) {
			return true
		}
		if !isDue {
			break
		}
	}
	return false
}

// isWorkDue reports whether the current instance will get work when it is ready.
func isWorkDue(s Script) bool {
	b := s.Baseline
	if len(b.Reads) == 0 {
		return !s.HasAllOutput()
	}
	return (b.CallsFeed && !s.OnlyLastCallLeft()) || s.HasBacklog()
}

// comparedOutputs returns the outputs that show work.
func comparedOutputs(s Script) map[string]match.Records {
	outputs, _ := s.Outputs() // a run may have no results yet
	results := map[string]match.Records{}
	for _, name := range s.Baseline.Compared(judge.Rules{}) {
		if records := outputs[name].Records; records.Len() > 0 {
			results[name] = records
		}
	}
	return results
}

// interruptCalls interrupts each call at another part of the time that calls take without faults.
func (l loop) interruptCalls() error {
	begun := time.Now()
	callTime := l.Baseline.CallTime
	for _, part := range partsOfCall {
		call := l.StartCall()
		if call == nil {
			break
		}
		started := time.Now()
		ended := call.Await(time.Duration(part * float64(callTime)))
		when := fmt.Sprint("a call had been under way for ", time.Since(started).Round(time.Millisecond))
		if ended {
			when = "a call had just ended"
			callTime = min(callTime, time.Since(started))
		}
		if goesOn, err := l.interrupt(when); !goesOn {
			return err
		}
		if err := l.StartNext(); err != nil || time.Since(begun) > loopFor {
			return err
		}
		// A call that has failed is repeated until the new instance is ready. Otherwise the next call must show that.
		if call.Await(l.Timeouts().Restart) && call.Accepted() {
			l.StartCall()
		}
	}
	return nil
}

// staircase chooses the delays of a loop. They grow quickly until an instance stores a result before it is interrupted.
// From then on, they fall after each result and rise otherwise, in ever smaller steps.
type staircase struct {
	delay   time.Duration
	factor  float64
	falling bool
}

// newStaircase begins with the shortest delay that suits a program. start is its time from launch to its first work.
func newStaircase(start time.Duration) *staircase {
	s := &staircase{delay: shortestDelay, factor: 3}
	if start >= slowStart {
		s.delay = delayAfterSlow
	}
	return s
}

// step chooses the next delay, and reports whether there is one.
func (s *staircase) step(hadResult bool) bool {
	const smallestFactor = 1.2
	if hadResult != s.falling {
		s.factor = max(smallestFactor, math.Sqrt(s.factor))
		s.falling = hadResult
	}
	switch {
	case s.falling:
		s.delay = time.Duration(float64(s.delay) / s.factor)
	case s.delay == longestDelay:
		return false
	default:
		s.delay = min(longestDelay, time.Duration(float64(s.delay)*s.factor))
	}
	return true
}
