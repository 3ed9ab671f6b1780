package servicetest

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

const (
	// tick is the unit in which waits are counted. A tick counts the same however late it comes, so a starved process waits longer.
	tick = 20 * time.Millisecond
	// slowWrite is how long a write hangs during a deploy, and at least before a kill.
	slowWrite = 300 * time.Millisecond
	// briefly is the longest time between two looks, and the further patience in an experiment, or if records are gone.
	briefly = time.Second
)

var errInterrupted = errors.New("the instance or the run has ended")

// pace has the times of a run.
type pace struct {
	// quiet is the silence after which a run may pass, and patience that after which it may fail.
	quiet, patience time.Duration
	// hold is how long a write hangs before a kill, so that a timed commit can overtake it.
	hold time.Duration
	// linger is how long a client that an instance has left open may still send.
	linger time.Duration
	// isExperiment is set once the run has failed.
	isExperiment bool
}

// paceOf fits the times to the run without faults, unless that is nil.
func paceOf(timeout time.Duration, first *run) pace {
	p := pace{quiet: 20 * tick, patience: cmp.Or(timeout, 10*time.Second), hold: slowWrite, linger: slowWrite}
	if first != nil {
		p.quiet += first.longestPause
		p.patience = max(p.patience, 3*first.longestPause)
		p.hold += first.untilCommit * 5 / 4
		p.linger += first.untilProduce * 5 / 4
	}
	return p
}

// limit bounds each wait, also that for a group's members, which may outlast a session.
func (p pace) limit() time.Duration { return 6 * p.patience }

// awaitReturn waits until an instance has no more calls under way. At the limit, it fails the run, and returns false.
func (r *run) awaitReturn(in *instance, what, fix string) bool {
	const interval = tick / 4
	for waited := time.Duration(0); in.busy.Load() > 0; waited += interval {
		if deadline := r.test.Deadline; waited > r.limit() || (!deadline.IsZero() && time.Since(deadline) > briefly) {
			r.abort(undecided(fmt.Sprintf("%s has not returned within %v", what, r.limit()), fix))
			return false
		}
		time.Sleep(interval) //nolint:forbidigo // A run that is no longer wanted must still wait for the user's goroutines.
	}
	return true
}

// settle waits until the service has nothing left to do, and returns what is wrong with the result. No event says that, so a
// check that fails is repeated until the service has been silent for long.
func (r *run) settle(in *instance) error {
	var silence, total, nextLook time.Duration
	for notify.Sleep(in.ctx, tick) && !notify.Closed(in.returned) {
		if r.isInAccident() {
			r.watch.Touch()
			continue
		}
		quiet, _ := r.watch.Quiet()
		total, silence = total+tick, min(silence+tick, quiet)
		if total > r.limit() && silence < r.quiet {
			r.abort(r.restless())
		}
		if silence < r.quiet || total < nextLook {
			continue
		}
		nextLook = total + min(silence/2, briefly)
		isFinal, problem := r.look(silence)
		if quiet, _ = r.watch.Quiet(); isFinal && quiet >= silence && !in.isDead.Load() { // Otherwise the look is out of date.
			return problem
		}
	}
	return errInterrupted
}

// look checks a silent service, and reports whether more waiting is useless.
func (r *run) look(silence time.Duration) (isFinal bool, problem error) {
	isReady := r.findBacklog()
	if problem = r.check(); problem == nil && !r.isFed() {
		problem = errors.New("the service refuses its input")
	}
	isLong := silence >= r.quiet+briefly
	switch {
	case !isReady:
		return silence >= r.limit(), problem
	case problem == nil: // A service that has left a backlog without faults does that by design.
		return !r.hasBacklog || (r.first != nil && r.first.hasBacklog) || silence >= r.patience, nil
	case isLong && r.isExperiment && !r.hasBacklog, isLong && len(r.gone()) > 0:
		return true, problem
	}
	return silence >= r.patience, problem
}

// findBacklog sets hasBacklog, and reports whether the instance has joined its groups, and reads all its partitions.
func (r *run) findBacklog() (isReady bool) {
	trace := r.watch.Trace()
	for p := range cmp.Or(r.first, r).starts {
		if _, isRead := trace.Positions[p]; !isRead && !r.ignores(p.Topic) {
			return false
		}
	}
	r.hasBacklog = false
	for id := range trace.Joins {
		g, err := r.Cluster.Group(id)
		if err != nil || g.State != "Stable" {
			return false
		}
		for p := range trace.Positions {
			if g.Owner(p.Topic, p.Partition) != "" && !r.ignores(p.Topic) {
				state, err := r.Cluster.Partition(p.Topic, p.Partition)
				r.hasBacklog = r.hasBacklog || err != nil || max(g.Offset(p.Topic, p.Partition), state.LogStart) < state.HighWatermark
			}
		}
	}
	return true
}
