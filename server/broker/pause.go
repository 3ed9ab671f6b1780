package broker

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/replication/fabric"
)

// A resumed broker first answers what clients have sent meanwhile, in the roles that it
// still believes to have, as Kafka does for some 100 ms after SIGCONT.
const (
	// resumeFabricAfter is how long after its clients it hears the other nodes again.
	resumeFabricAfter = 50 * time.Millisecond
	// holdResumeWithin bounds how much longer that takes on a slow machine. See [Broker.HoldResume].
	holdResumeWithin = 5 * time.Second
	// catchUpWithin bounds how long its coordinators then wait for new metadata.
	catchUpWithin = time.Second
)

// gate stops those who pass it while it is closed. The zero value is open.
type gate struct {
	closed atomic.Bool
	opened notify.Notifier
}

func (g *gate) pass(ctx context.Context) error {
	for g.closed.Load() {
		opened := g.opened.Next()
		if !g.closed.Load() {
			return nil
		}
		select {
		case <-opened:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (g *gate) open() {
	g.closed.Store(false)
	g.opened.Signal()
}

// pauses are the gates that a pause closes.
type pauses struct {
	mu        sync.Mutex         // one pause or resume at a time
	gate      gate               // clients, file and periodic tasks
	interrupt context.CancelFunc // ends the last resume; nil before the first
	holds     []chan struct{}    // the next resume waits until they are closed
	// coordinators opens last: a deposed coordinator would refuse what its successor may
	// allow, with errors that clients do not retry.
	coordinators gate
}

// Pass returns nil once the broker is not paused, or ctx's error.
func (b *Broker) Pass(ctx context.Context) error { return b.pauses.gate.pass(ctx) }

// PassCoordinators is Pass for coordinators, which continue later than the rest.
func (b *Broker) PassCoordinators(ctx context.Context) error { return b.pauses.coordinators.pass(ctx) }

// Paused reports whether the broker is paused.
func (b *Broker) Paused() bool { return b.pauses.gate.closed.Load() }

// Pause freezes the broker as SIGSTOP would, seen from outside: it closes its gates to
// clients, to its file and to other nodes.
func (b *Broker) Pause() {
	b.pauses.mu.Lock()
	defer b.pauses.mu.Unlock()
	if b.Ctx.Err() != nil {
		return
	}
	if b.pauses.interrupt != nil {
		b.pauses.interrupt()
	}
	b.Config.Fabric.Pause(fabric.Broker(b.Config.ID))
	b.pauses.gate.closed.Store(true)
	b.pauses.coordinators.closed.Store(true)
}

// Resume ends a pause: at once for clients, a moment later for other nodes, and for
// coordinators when the broker knows what it leads.
func (b *Broker) Resume() {
	b.pauses.mu.Lock()
	defer b.pauses.mu.Unlock()
	if !b.Paused() || b.Ctx.Err() != nil {
		return
	}
	resuming, interrupt := context.WithCancel(b.Ctx)
	b.pauses.interrupt = interrupt
	holds := b.pauses.holds
	b.pauses.holds = nil
	b.pauses.gate.open()
	b.Spawn(func() {
		b.awaitHolds(resuming, holds)
		Wait(resuming, resumeFabricAfter)
		if !b.ifResuming(resuming, func() { b.Config.Fabric.Resume(fabric.Broker(b.Config.ID)) }) {
			return
		}
		ctx, cancel := context.WithTimeout(b.Ctx, catchUpWithin)
		defer cancel()
		_ = b.client.CatchUp(ctx) // Without a controller they continue as they were.
		b.ifResuming(resuming, b.pauses.coordinators.open)
	})
}

// HoldResume lets a request that has come during a pause finish before the broker hears the other nodes again, so that
// its result does not depend on the machine's speed. It is for minikafka's own packages.
func (b *Broker) HoldResume() (release func()) {
	b.pauses.mu.Lock()
	defer b.pauses.mu.Unlock()
	if !b.Paused() {
		return func() {}
	}
	released := make(chan struct{})
	b.pauses.holds = append(b.pauses.holds, released)
	return func() { close(released) }
}

// awaitHolds waits for the requests of [Broker.HoldResume], unless a fault may delay them.
func (b *Broker) awaitHolds(ctx context.Context, holds []chan struct{}) {
	badDisk := b.Config.DiskIsBad != nil && b.Config.DiskIsBad()
	usersFaults := b.Config.Faults.Any() && len(b.Config.Faults.Status()) > 0 // Explore's and the card's traps are not listed.
	if badDisk || usersFaults {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, holdResumeWithin)
	defer cancel()
	for _, released := range holds {
		select {
		case <-released:
		case <-ctx.Done():
		}
	}
}

// ifResuming calls f, and returns true, unless the broker has been paused again or stops.
func (b *Broker) ifResuming(resuming context.Context, f func()) bool {
	b.pauses.mu.Lock()
	defer b.pauses.mu.Unlock()
	if resuming.Err() != nil {
		return false
	}
	f()
	return true
}
