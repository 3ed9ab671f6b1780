package workload

import (
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// tick is the step in which waits count their time. A busy machine drops ticks, and so gives the code more time.
const tick = 50 * time.Millisecond

// wait waits for a condition, which it calls with mu. It gives up when the run ends, or when isLate says so at a tick.
func (r *Run) wait(done, isLate func() bool) bool {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for !r.holds(done) {
		select {
		case <-r.changed:
		case <-r.ctx.Done():
			return false
		case <-ticker.C:
			if isLate() {
				return r.holds(done)
			}
		}
	}
	return true
}

// await waits for a condition while the code is running. It gives up after some time without progress, unless an accident
// explains that.
func (r *Run) await(quiet time.Duration, done func() bool) bool {
	var idle time.Duration
	var seen int
	r.wait(func() bool { return done() || r.hasEnded }, func() bool {
		idle += tick
		hasMoved := r.holds(func() bool {
			before := seen
			seen = r.progress
			return seen != before
		})
		if !hasMoved {
			r.noteLost(r.nextLosses())
		}
		if r.isInAccident() || hasMoved {
			idle = 0
		}
		return idle > quiet
	})
	return r.holds(done)
}

// awaitComputing is like await, but gives a process that is computing up to three times as long, because the machine may be busy.
func (r *Run) awaitComputing(quiet time.Duration, done func() bool) bool {
	process, isProcess := r.Code.(Process)
	if !isProcess {
		return r.await(quiet, done)
	}
	for range 3 {
		before := process.CPU()
		if r.await(quiet, done) {
			return true
		}
		if isIdle := process.CPU()-before < quiet/40; isIdle || r.isOver() { // An idle client has timers too.
			break
		}
	}
	return false
}

// awaitFor waits for a condition for some time, whatever the code does meanwhile.
func (r *Run) awaitFor(limit time.Duration, done func() bool) bool {
	return r.wait(done, func() bool {
		limit -= tick
		return limit < 0
	})
}

// isInAccident reports whether the accident is under way. A leader that stays down counts only for the usual outage.
func (r *Run) isInAccident() bool {
	status := r.Accident.Status()
	if status.Begun && r.accidentBegan.IsZero() {
		r.accidentBegan = time.Now()
	}
	return status.UnderWay && time.Since(r.accidentBegan) < r.Accident.Outage
}

// quiet is the time without progress after which a workload takes its next step.
func (r *Run) quiet() time.Duration {
	if r.pace.Holds {
		return time.Second
	}
	return min(5*time.Second, r.Patience)
}

// settle waits until each of some records is stored, has failed or is lost, and reports whether that has happened.
func (r *Run) settle(some []*record) bool {
	r.noteAwaited()
	return r.await(r.quiet(), func() bool {
		for len(some) > 0 && !some[0].isPending() {
			some = some[1:]
		}
		return len(some) == 0
	})
}

// ended is a condition.
func (r *Run) ended() bool { return r.hasEnded }

func (r *Run) isOver() bool { return r.ctx.Err() != nil || r.holds(r.ended) }

func (r *Run) sleep(d time.Duration) { notify.Sleep(r.ctx, d) }
