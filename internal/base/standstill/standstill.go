// Package standstill keeps the time in which the whole process stood still, as at a breakpoint, out of timeouts.
// A process notices that only by a timer that fires late. So a timeout is waited for in several short periods.
package standstill

import (
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
)

// jitter is by how much any timer may be late.
const jitter = 20 * time.Millisecond

// During returns for how long the process stood still in a wait that should have taken at most period.
//
// The standstill may have begun at any time of a late period. A quarter of the period counts as running, so that
// timeouts also end on a machine where every timer is late.
func During(waited, period time.Duration) time.Duration {
	if waited-period <= max(period/4, jitter) {
		return 0
	}
	return waited - period/4
}

// Skip returns a past moment moved forward by a standstill, but not beyond now.
func Skip(past time.Time, stood time.Duration, now time.Time) time.Time {
	return past.Add(max(0, min(stood, now.Sub(past))))
}

// AfterFunc calls expire when the process has run for d. If expire returns false, the time starts over.
func AfterFunc(d time.Duration, expire func() bool) (stop func()) {
	period := max(d/4, time.Millisecond)
	left := d
	last := time.Now()
	var stopped atomic.Bool
	var timer *time.Timer
	timer = time.AfterFunc(durations.Forever, func() {
		if stopped.Load() {
			return
		}
		waited := time.Since(last)
		last = last.Add(waited)
		left -= waited - During(waited, period)
		if left <= 0 {
			if expire() {
				return
			}
			left = max(d, period)
		}
		timer.Reset(min(left, period))
	})
	timer.Reset(min(d, period)) // only now, because the function uses the variable
	return func() {
		stopped.Store(true)
		timer.Stop()
	}
}
