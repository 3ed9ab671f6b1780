package coordinator

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/notify"
)

// maxLoads is the number of partitions that are loaded at the same time.
const maxLoads = 8

// host is the part of a [Runtime] that does not depend on the type of its shards. It is not generic,
// because the compiler would instantiate it again in every package that can reach a runtime.
type host struct {
	config  Config[Shard]
	image   atomic.Pointer[election.Image]
	ctx     context.Context // The runtime's own life.
	cancel  context.CancelFunc
	loads   chan struct{} // a semaphore of maxLoads
	change  notify.Notifier
	running sync.WaitGroup

	mu         sync.Mutex
	partitions map[int32]*partition
	// ended is closed when the last shard of a partition has been unloaded.
	ended   map[int32]<-chan struct{}
	stopped bool
}

func newHost(c Config[Shard]) *host {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.LoadBuffer <= 0 {
		c.LoadBuffer = 5 << 20
	}
	if c.Pass == nil {
		c.Pass = func(context.Context) error { return nil }
	}
	rt := &host{
		config: c, loads: make(chan struct{}, maxLoads),
		partitions: map[int32]*partition{}, ended: map[int32]<-chan struct{}{},
	}
	rt.ctx, rt.cancel = context.WithCancel(context.Background())
	return rt
}

// Lead loads the partition's shard in the background: this broker leads the partition in
// the epoch (CoordinatorRuntime.scheduleLoadOperation). The shard of the epoch before
// stays, unless it is of [Config].NewEpochShard. An older one is loaded again: another broker
// may have led meanwhile. Update has been called before, so shards always have metadata.
func (rt *host) Lead(number, epoch int32, l Log) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	p := rt.partitions[number]
	if rt.stopped || p != nil && p.epoch >= epoch {
		return
	}
	if p != nil {
		if epoch == p.epoch+1 && rt.config.NewEpochShard == nil && !p.is(failed) {
			p.epoch = epoch
			return
		}
		p.close()
	}
	p = newPartition(rt, number, epoch, l)
	rt.partitions[number] = p
	if _, end := l.Bounds(); end > 0 || !rt.config.Lazy {
		rt.startLocked(p)
		return
	}
	p.enter(active)
	rt.change.Signal()
}

// startLocked starts the partition's goroutine.
func (rt *host) startLocked(p *partition) {
	p.started, p.before = true, rt.ended[p.number]
	rt.ended[p.number] = p.ended
	rt.running.Go(p.run)
}

// Resign unloads the partition's shard in the background: this broker no longer leads the
// partition from the epoch on (CoordinatorRuntime.scheduleUnloadOperation). Waiting
// operations fail with kerr.NotCoordinator.
func (rt *host) Resign(number, epoch int32) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	p := rt.partitions[number]
	if p == nil || p.epoch > epoch {
		return
	}
	delete(rt.partitions, number)
	p.close()
	rt.change.Signal()
}

// Update passes new cluster metadata to the shards.
func (rt *host) Update(m *election.Image) {
	if rt.image.Swap(m) == m {
		return
	}
	rt.mu.Lock()
	defer rt.mu.Unlock()
	for _, p := range rt.partitions {
		if p.started {
			_ = p.enqueue(event{f: p.imageChanged})
		}
	}
}

// Stop unloads every shard and returns when their goroutines have ended. The runtime
// cannot be used afterwards.
func (rt *host) Stop() {
	rt.mu.Lock()
	rt.stopped = true
	for n, p := range rt.partitions {
		delete(rt.partitions, n)
		p.close()
	}
	rt.mu.Unlock()
	rt.cancel()
	rt.running.Wait()
}

// Changed is closed when a shard has been loaded or unloaded, or its state may have
// changed.
func (rt *host) Changed() <-chan struct{} { return rt.change.Next() }

// Active returns the partitions whose shards are loaded, in order.
func (rt *host) Active() []int32 {
	return slices.DeleteFunc(rt.Led(), func(n int32) bool { return !rt.Serves(n) })
}

// Serves reports whether the partition's shard is loaded.
func (rt *host) Serves(partition int32) bool {
	rt.mu.Lock()
	p := rt.partitions[partition]
	rt.mu.Unlock()
	return p != nil && p.is(active)
}

// Led returns the partitions that this broker coordinates, in order. It includes those
// that are being loaded or could not be loaded.
func (rt *host) Led() []int32 {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	return slices.Sorted(maps.Keys(rt.partitions))
}

// kind is what an event does with the state.
type kind bool

const (
	changes kind = false
	reads   kind = true
)

// await queues f as an event of the partition's shard, and returns what f passes to answer.
func (rt *host) await(
	ctx context.Context, number int32, k kind, f func(p *partition, answer func(error)),
) error {
	rt.mu.Lock()
	p, stopped := rt.partitions[number], rt.stopped
	if p != nil && !p.started {
		rt.startLocked(p)
	}
	rt.mu.Unlock()
	switch {
	case stopped:
		return kerr.CoordinatorNotAvailable
	case p == nil:
		return kerr.NotCoordinator
	}
	done := make(chan error, 1)
	err := p.enqueue(event{k, func() {
		if !p.serving {
			done <- kerr.NotCoordinator
			return
		}
		f(p, func(err error) { done <- err })
	}})
	if err != nil {
		return err
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
