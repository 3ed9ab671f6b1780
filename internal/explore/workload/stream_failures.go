package workload

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// This file has the workloads in which sends fail finally while a stream flows to several partitions.

const (
	// inFlight is the time for which the brokers hold requests before they crash.
	inFlight = 300 * time.Millisecond
	// longestOutage outlasts the delivery timeouts of the safe configs. Only virtual time can afford it.
	longestOutage = 10 * time.Minute

	refusalTime, refusalPause = 2 * time.Second, time.Second / 2
)

// steadyOutage crashes all brokers in the middle of a stream, so that the batches of several partitions expire together.
func steadyOutage(r *Run) {
	r.warmUp(key)
	r.allow(loggedError)
	pending, err := r.streamDuring(r.crashWithRequestsInFlight)
	r.miss(err)
	r.sleep(time.Second) // Code with a full queue refuses the last records, which is no expiry.
	r.mu.Lock()
	r.waiting = slices.DeleteFunc(slices.Clone(pending), (*record).isSettled)
	r.mu.Unlock()
	r.sleep(LongOutage - 2*time.Second)
	longer := r.awaitExpiry()
	r.fault = fmt.Sprint("all brokers crash with requests in flight, and are down for ", LongOutage+longer)
	r.restartBrokers()
	r.Patience += longer // A backoff may have grown with the outage.
	r.settle(r.limitBacklog(pending))
	r.mustRecover("after a long outage")
}

// crashWithRequestsInFlight returns a second after the crash. No broker carries those requests out. A restarted one
// recognizes only the last batch of a producer as a retry, so even safe code could store the others twice.
func (r *Run) crashWithRequestsInFlight() error {
	r.sleep(time.Second)
	hold, err := r.beginFault(faults.Fault{APIs: []string{"Produce"}, Count: faults.Always, DelayRequest: faults.UntilRemoved})
	if err != nil {
		return err
	}
	defer hold.Remove()
	r.sleep(inFlight)
	for _, broker := range r.Cluster.Brokers() {
		if err := broker.Crash(); err != nil {
			return err
		}
	}
	r.sleep(time.Second)
	return nil
}

// awaitExpiry prolongs an outage in virtual time until a waiting record fails, and returns the time that it has added.
// It spares code that need not continue after that.
func (r *Run) awaitExpiry() (added time.Duration) {
	const step = 5 * time.Second
	if !r.IsVirtual || r.MayEndAtFailure {
		return 0
	}
	mayExpire := func() bool { return len(r.waiting) > 0 && countFailures(r.waiting) == 0 }
	for LongOutage+added < longestOutage && r.holds(mayExpire) && !r.isOver() {
		r.sleep(step)
		added += step
	}
	return added
}

// hasOutlastedOutage reports whether records have waited in the code through an outage, and all have arrived. The caller holds mu.
func (r *Run) hasOutlastedOutage() bool {
	isGivenUp := func(rec *record) bool { return rec.err != nil || !rec.isStored }
	return len(r.waiting) > 0 && !slices.ContainsFunc(r.waiting, isGivenUp)
}

// refusals are by the word of the run.
var refusals = map[string]struct {
	err   *kerr.Error
	times int
}{
	"write-refused": {kerr.InvalidRecord, 4},   // A race at the end of a refusal shows only about every other time.
	"too-large":     {kerr.MessageTooLarge, 1}, // Some clients split the batch, and send its parts.
}

// steadyRefusal requires no recovery, because that is the subject of after-refusal.
func steadyRefusal(r *Run) {
	r.warmUp(key)
	r.allow(loggedError)
	refusal := refusals[r.Word]
	fault := faults.Fault{
		APIs: []string{"Produce"}, Count: faults.Always, Error: refusal.err.Message,
		Topic: r.Topic, Partitions: []int32{r.lastPartition()}, // The code may use no other partition.
	}
	r.fault = fmt.Sprintf("one partition refuses all records with %s, in %s of %v", fault.Error, english.Plural(refusal.times, "period"), refusalTime)
	r.refuses = true
	pending, err := r.streamDuring(func() error { return r.refuse(fault, refusal.times) })
	r.miss(err)
	r.settle(r.limitBacklog(pending))
}

func (r *Run) refuse(fault faults.Fault, times int) error {
	r.sleep(refusalPause)
	for range times {
		handle, err := r.beginFault(fault)
		if err != nil {
			return err
		}
		r.sleep(refusalTime)
		handle.Remove()
		r.sleep(refusalPause)
	}
	return nil
}

// beginFault adds a fault, and waits until it meets a request, because the code may be slow, or its client may linger.
func (r *Run) beginFault(f faults.Fault) (*faults.Handle, error) {
	handle, err := engine.Of(r.Cluster).Faults.Trap(f, false)
	if err == nil {
		r.awaitFor(r.quiet(), func() bool { return handle.Hits() > 0 || r.hasEnded })
	}
	return handle, err
}
