package mini

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/server/cluster"
)

// chaosRunner carries out the schedule of a ChaosRun.
type chaosRunner struct {
	seed   uint64
	opts   cluster.ChaosOptions
	steps  []cluster.ChaosStep
	cancel context.CancelFunc
	done   chan struct{}

	cluster *Cluster
	ctx     context.Context // ends with the chaos
	members map[int32]*Node // the brokers at the start of the chaos

	brokers, controllers, links notify.Semaphore
	each                        map[int32]notify.Semaphore // allows one fault per broker
	running                     sync.WaitGroup

	mu   sync.Mutex // guards errs until done is closed
	errs []error
}

// Chaos implements [cluster.Cluster].
func (c *Cluster) Chaos(seed uint64, o cluster.ChaosOptions) (*cluster.ChaosRun, error) {
	o, err := chaosDefaults(o, len(c.nodes.brokers()))
	if err != nil {
		return nil, err
	}
	if c.isClosed() {
		return nil, cluster.ErrClosed
	}
	r := newChaosRunner(c, seed, o)
	if err := c.chaos.start(r); err != nil {
		return nil, err
	}
	return cluster.NewChaosRun(seed, o, r.steps, r.cancel, r.done, r.conclude), nil
}

func newChaosRunner(c *Cluster, seed uint64, o cluster.ChaosOptions) *chaosRunner {
	brokers := c.nodes.brokers()
	r := &chaosRunner{
		cluster:     c,
		members:     map[int32]*Node{},
		brokers:     make(notify.Semaphore, o.AtOnce),
		controllers: make(notify.Semaphore, 1),
		links:       make(notify.Semaphore, 1),
		each:        map[int32]notify.Semaphore{},
		seed:        seed,
		opts:        o,
		steps:       schedule(seed, o, nodeIDs(brokers), nodeIDs(c.nodes.controllers)),
		done:        make(chan struct{}),
	}
	for _, n := range brokers {
		r.members[n.ID()] = n
		r.each[n.ID()] = make(notify.Semaphore, 1)
	}
	return r
}

// chaosRuns are the runs in progress on a cluster.
type chaosRuns struct {
	mu      sync.Mutex // guards closed, so that no run starts while close waits
	closed  bool
	running sync.WaitGroup
}

// start carries out a run in the background, until its duration has passed or its cluster closes.
func (all *chaosRuns) start(r *chaosRunner) error {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.closed {
		return cluster.ErrClosed
	}
	r.ctx, r.cancel = context.WithTimeout(r.cluster.ctx, r.opts.For)
	context.AfterFunc(r.ctx, r.cluster.stage.Changed.Signal) // This wakes the steps that wait in recover.
	all.running.Go(r.run)
	return nil
}

// close refuses further runs, and waits for those in progress.
func (all *chaosRuns) close() {
	all.mu.Lock()
	all.closed = true
	all.mu.Unlock()
	all.running.Wait()
}

func nodeIDs(nodes []*Node) []int32 { return lists.Map(nodes, (*Node).ID) }

func (r *chaosRunner) run() {
	defer close(r.done)
	defer r.cancel()
	begin := time.Now()
	for i, s := range r.steps {
		if !r.until(begin.Add(s.At)) || !r.take(s) {
			r.cluster.logger.Info("the chaos ended before its last faults", "left", len(r.steps)-i)
			break
		}
		r.running.Go(func() { r.finish(s, r.step(s)) })
	}
	r.until(begin.Add(r.opts.For))
	r.running.Wait()
}

// conclude returns the errors of the steps. If there are none, it waits until the cluster is healthy.
func (r *chaosRunner) conclude() error {
	if err := errors.Join(r.errs...); err != nil {
		return err
	}
	return r.cluster.WaitHealthy()
}

// until waits for a point in time; it returns false if the chaos ends first.
func (r *chaosRunner) until(at time.Time) bool {
	return notify.Sleep(r.ctx, time.Until(at)) && r.ctx.Err() == nil
}

// take waits until the step is allowed. Only run calls it, so there is no deadlock. It returns
// false if the chaos ends first: no step needs a slot after that.
func (r *chaosRunner) take(s cluster.ChaosStep) bool {
	for _, sem := range r.slots(s) {
		if !sem.AcquireWithin(r.ctx) {
			return false
		}
	}
	return true
}

func (r *chaosRunner) slots(s cluster.ChaosStep) []notify.Semaphore {
	slots := lists.Map(brokersOfStep(s), func(id int32) notify.Semaphore { return r.each[id] })
	if len(slots) > 0 {
		slots = append(slots, r.brokers)
	}
	if ofController(s.Kind) {
		slots = append(slots, r.controllers)
	}
	if ofLinks(s.Kind) {
		slots = append(slots, r.links)
	}
	return slots
}

// step causes a fault, ends it after its time, and waits until the nodes have
// recovered.
func (r *chaosRunner) step(s cluster.ChaosStep) error {
	if r.lacksBroker(s) {
		return nil
	}
	c := r.cluster
	c.advice.Warn("chaos: a fault begins", "step", strings.TrimSpace(s.String()))
	began := time.Now() // A shutdown takes time, which must not delay the schedule.
	end, err := r.cause(s)
	if err != nil {
		return err
	}
	r.until(began.Add(s.For))
	for {
		if err := end(); err != nil {
			return err
		}
		c.advice.Warn("chaos: the fault has ended", "step", strings.TrimSpace(s.String()))
		again, err := r.recover(s)
		if err != nil || !again {
			return err
		}
	}
}

// lacksBroker reports whether a broker of the step has been removed from the cluster.
func (r *chaosRunner) lacksBroker(s cluster.ChaosStep) bool {
	return slices.ContainsFunc(brokersOfStep(s), func(id int32) bool { return r.cluster.nodes.broker(id) != r.members[id] })
}

// recover waits until the nodes of the step have recovered, or the chaos is over. again
// is true when a disk failed while it was being repaired.
func (r *chaosRunner) recover(s cluster.ChaosStep) (again bool, err error) {
	c := r.cluster
	err = c.await(fmt.Sprintf("the recovery from %v", s), func() bool {
		if s.Kind == cluster.MishapBadDisk {
			n := r.members[s.Node]
			halting := n.halting.Load() > 0 // This comes first, because a halt may end meanwhile.
			again = n.State() == cluster.Halted
			if again || halting {
				return again
			}
		}
		return r.ctx.Err() != nil || r.lacksBroker(s) || r.recovered(s)
	})
	return again, err
}

// finish frees the slots of a step, and keeps its error.
func (r *chaosRunner) finish(s cluster.ChaosStep, err error) {
	for _, sem := range r.slots(s) {
		sem.Release()
	}
	if err == nil || errors.Is(err, cluster.ErrClosed) || r.lacksBroker(s) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.errs = append(r.errs, fmt.Errorf("minikafka: chaos of seed %d: %v: %w", r.seed, s, err))
}

// recovered reports whether the brokers of the step are in sync everywhere, or after a
// fault of a controller whether there is an active one.
func (r *chaosRunner) recovered(s cluster.ChaosStep) bool {
	c := r.cluster
	if ofController(s.Kind) {
		active := c.nodes.activeController()
		return active != nil && active.up()
	}
	image := c.nodes.image()
	for _, id := range brokersOfStep(s) {
		// The metadata may be older than the broker's restart, so the broker itself must be ready too.
		n := r.members[id]
		life := n.running()
		ready := life != nil && n.up() && notify.Closed(life.Ready())
		if !ready || image == nil || !inSyncEverywhere(image, id) {
			return false
		}
	}
	return true
}

// inSyncEverywhere reports whether a broker is alive, and in the ISR of all its partitions, which have leaders.
func inSyncEverywhere(image *election.Image, broker int32) bool {
	if !image.Brokers[broker].Alive() {
		return false
	}
	for t := range image.Topics.All() {
		for _, p := range t.Partitions {
			inSync := p.Leader >= 0 && slices.Contains(p.ISR, broker)
			if slices.Contains(p.Replicas, broker) && !inSync {
				return false
			}
		}
	}
	return true
}
