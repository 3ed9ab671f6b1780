package supervisor

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/notify"
)

// pacing is how the calls between the first and the last are made while an accident interrupts the program again and again.
type pacing struct {
	// over is closed when the accident is.
	over <-chan struct{}
	// takesTurns is set if each call waits until the accident starts it.
	takesTurns bool
	// patience is for how long a call is repeated. A service may rightly refuse one forever if its first attempt took effect.
	patience time.Duration
}

// pace lets an accident interrupt the calls. It must precede callAll.
func (d *driver) pace(spec run.Spec, over <-chan struct{}) {
	d.pacing = &pacing{
		over:       over,
		takesTurns: spec.Scenario.Accident.StartsCalls && spec.Baseline.WorksOnCalls(),
		patience:   waitsOf(d.command, spec).Restart,
	}
}

// Start implements [inject.Calls].
func (d *driver) Start(ctx context.Context) *inject.Call {
	select {
	case call := <-d.turns:
		return call
	case <-d.instances.latest().Done():
		return nil
	case <-ctx.Done():
		return nil
	}
}

// isPaced reports whether a call may be interrupted.
func (d *driver) isPaced(i int) bool {
	return d.pacing != nil && !notify.Closed(d.pacing.over) && 0 < i && i < len(d.calls)-1
}

// attemptPaced makes a call that may be interrupted, and repeats it for a while, as a client would.
func (d *driver) attemptPaced(ctx context.Context, i int) {
	firstAttempt := inject.NewCall()
	if d.pacing.takesTurns {
		select {
		case d.turns <- firstAttempt:
		case <-d.pacing.over:
		case <-ctx.Done():
		}
	}
	accepted := d.call(ctx, i)
	firstAttempt.End(accepted)
	restarts, end := -1, time.Time{}
	for !accepted && inject.Sleep(ctx, callAgain) {
		if now := d.instances.restarts(); now != restarts { // each instance has its time to start
			restarts = now
			end = time.Now().Add(d.pacing.patience)
		}
		if time.Now().After(end) {
			return
		}
		accepted = d.call(ctx, i)
	}
}
