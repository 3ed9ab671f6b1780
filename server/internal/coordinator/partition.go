package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// phase is the state of a partition's shard (CoordinatorState).
type phase int

const (
	loading phase = iota
	active
	failed // it could not be loaded
	closed
)

// partition is a shard and its goroutine (CoordinatorContext). Only that goroutine uses
// the fields after the inbox.
type partition struct {
	rt      *host
	number  int32
	since   int32 // the first epoch
	epoch   int32 // under the runtime's mu
	started bool  // its goroutine; under the runtime's mu
	log     Log
	logger  *slog.Logger
	ctx     context.Context // The partition's own life.
	cancel  context.CancelFunc
	// before is closed when the partition's previous goroutine has ended.
	before <-chan struct{}
	ended  chan struct{} // closed when this one has

	inbox inbox

	shard    Shard
	image    *election.Image // the last one that the shard got
	timeline *timeline.Registry
	serving  bool // the shard is loaded
	timers   timers
	writes   writes
	// tooFewReplicas is set while appends fail for that reason, which is logged once.
	tooFewReplicas bool
	clock          *time.Timer // for the next timer, timeout or flush
}

// event is a function to be run by the partition's goroutine.
type event struct {
	kind
	f func()
}

// inbox holds the events to be run, in order, and the phase that decides whether new ones
// are accepted.
type inbox struct {
	mu     sync.Mutex
	phase  phase
	events []event
	signal chan struct{} // buffered: 1
}

func newPartition(rt *host, number, epoch int32, l Log) *partition {
	p := &partition{
		rt: rt, number: number, since: epoch, epoch: epoch, log: l, ended: make(chan struct{}),
		inbox: inbox{signal: make(chan struct{}, 1)},
	}
	p.ctx, p.cancel = context.WithCancel(rt.ctx)
	return p
}

// enqueue adds an event, unless the shard is not active
// (CoordinatorRuntime.withActiveContextOrThrow).
func (p *partition) enqueue(e event) error {
	p.inbox.mu.Lock()
	defer p.inbox.mu.Unlock()
	switch p.inbox.phase {
	case loading:
		return kerr.CoordinatorLoadInProgress
	case failed, closed:
		return kerr.NotCoordinator
	case active:
	}
	p.inbox.events = append(p.inbox.events, e)
	select {
	case p.inbox.signal <- struct{}{}:
	default:
	}
	return nil
}

// take empties the inbox.
func (p *partition) take() []event {
	p.inbox.mu.Lock()
	defer p.inbox.mu.Unlock()
	events := p.inbox.events
	p.inbox.events = nil
	return events
}

// enter changes the phase. It returns false if the partition is closed, which is final.
func (p *partition) enter(to phase) (ok bool) {
	p.inbox.mu.Lock()
	defer p.inbox.mu.Unlock()
	if p.inbox.phase == closed {
		return false
	}
	p.inbox.phase = to
	return true
}

func (p *partition) is(ph phase) bool {
	p.inbox.mu.Lock()
	defer p.inbox.mu.Unlock()
	return p.inbox.phase == ph
}

func (p *partition) closed() bool { return p.is(closed) }

// close makes the goroutine unload the shard and end.
func (p *partition) close() {
	p.enter(closed)
	p.cancel()
}

// run is the partition's goroutine.
func (p *partition) run() {
	defer close(p.ended)
	defer p.cancel()
	defer p.failEvents()
	p.logger = p.rt.config.Logger.With("coordinator", fmt.Sprintf("%s-%d", p.rt.config.Topic, p.number))
	if p.before != nil {
		<-p.before // It has been closed, or has failed.
	}
	p.clock = time.NewTimer(time.Hour)
	defer p.clock.Stop()
	moved := make(chan struct{}, 1)
	defer p.log.Watch(moved)()
	for again := true; again && p.load(); {
		again = p.serve(moved)
		p.unload()
	}
}

// serve runs events until the partition is closed. It returns true if the shard has to be
// loaded again.
func (p *partition) serve(moved <-chan struct{}) (again bool) {
	for {
		if p.rt.config.Pass(p.ctx) != nil || p.closed() {
			return false
		}
		changed := p.runEvents()
		changed = p.runTimers() || changed
		changed = p.updateWrites() || changed
		if p.writes.diverged {
			return p.enter(loading)
		}
		p.setClock()
		if changed {
			p.rt.change.Signal()
		}
		select {
		case <-p.inbox.signal:
		case <-moved:
		case <-p.writes.stored():
		case <-p.clock.C:
		case <-p.ctx.Done():
			return false
		}
	}
}

// runEvents empties the inbox and reports whether the state may have changed.
func (p *partition) runEvents() (changed bool) {
	events := p.take()
	changed = p.commit() // Their callers may already know that the high watermark has moved.
	for i, e := range events {
		e.f()
		events[i] = event{}
		changed = changed || e.kind == changes
		p.appendNext()
	}
	return changed
}

// setClock sets the clock to the next timer, timeout or flush.
func (p *partition) setClock() {
	next, ok := p.timers.next()
	if at, due := p.writes.nextDue(p.rt.config.Linger); due && (!ok || at.Before(next)) {
		next, ok = at, true
	}
	if !ok {
		p.clock.Stop()
		return
	}
	p.clock.Reset(time.Until(next))
}

// unload fails all waiters and queued events (CoordinatorContext.unload).
func (p *partition) unload() {
	p.serving = false
	p.timers = newTimers()
	appending := p.writes.stored()
	p.writes.failAll(kerr.NotCoordinator)
	p.failEvents()
	_ = p.guarded("unloading", p.shard.Unloaded)
	p.shard, p.timeline = nil, nil
	p.rt.change.Signal()
	if appending != nil { // The next shard has to load this batch.
		select {
		case <-appending:
		case <-p.rt.ctx.Done():
		}
	}
}

func (p *partition) failEvents() {
	for _, e := range p.take() {
		e.f() // It fails, because serving is false.
	}
}

func (p *partition) imageChanged() {
	m := p.rt.image.Load()
	if m == nil || m == p.image || !p.serving {
		return
	}
	p.image = m
	_ = p.guarded("applying new metadata", func() { p.shard.Changed(m) })
}

// guarded calls the shard and turns a panic into an error, so that a bug in a shard does
// not crash the broker.
func (p *partition) guarded(what string, f func()) (err error) {
	defer func() {
		if r := recover(); r != nil {
			p.logger.Error("panic", "while", what, "panic", r, "stack", string(debug.Stack()))
			err = kerr.UnknownServerError
		}
	}()
	f()
	return nil
}

// try is guarded for a call that may fail.
func (p *partition) try(what string, f func() error) (err error) {
	panicked := p.guarded(what, func() { err = f() })
	return cmp.Or(panicked, err)
}

// The methods of [Context].

// Partition is Context's.
func (p *partition) Partition() int32 { return p.number }

// Now is Context's.
func (p *partition) Now() time.Time { return time.Now() }

// Logger is Context's.
func (p *partition) Logger() *slog.Logger { return p.logger }

// Image is Context's.
func (p *partition) Image() *election.Image { return p.rt.image.Load() }

// Timeline is Context's.
func (p *partition) Timeline() *timeline.Registry { return p.timeline }
