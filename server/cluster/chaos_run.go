package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// ChaosRun is a schedule of faults that is being carried out; see [Cluster.Chaos].
type ChaosRun struct {
	seed   uint64
	opts   ChaosOptions
	steps  []ChaosStep
	cancel context.CancelFunc
	done   chan struct{}
	result func() error // is called after done is closed
}

// NewChaosRun is not for users, who get a run from [Cluster.Chaos]. An engine calls it with the run that it has begun.
func NewChaosRun(seed uint64, o ChaosOptions, steps []ChaosStep, cancel func(), done chan struct{}, result func() error) *ChaosRun {
	return &ChaosRun{seed: seed, opts: o, steps: steps, cancel: cancel, done: done, result: result}
}

// Steps are the schedule.
func (r *ChaosRun) Steps() []ChaosStep { return slices.Clone(r.steps) }

// String is the schedule in words.
func (r *ChaosRun) String() string {
	var out strings.Builder
	fmt.Fprintf(&out, "chaos for %v, seed %d:", r.opts.For, r.seed)
	for _, s := range r.steps {
		fmt.Fprintf(&out, "\n%v", s)
	}
	return out.String()
}

// Done is closed when the chaos is over and everything it broke is repaired.
func (r *ChaosRun) Done() <-chan struct{} { return r.done }

// Stop ends the chaos early, and returns when everything it broke is repaired.
func (r *ChaosRun) Stop() {
	r.cancel()
	<-r.done
}

// Wait returns when the chaos is over and the cluster is healthy. It fails if a fault
// could not be caused or repaired, or if the cluster does not recover.
func (r *ChaosRun) Wait() error {
	<-r.done
	return r.result()
}
