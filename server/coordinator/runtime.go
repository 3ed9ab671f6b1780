package coordinator

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/notify"
	"github.com/minikafka/minikafka/log"
)

// Config configures a [Runtime].
type Config[S Shard] struct {
	// Topic names the topic in log messages.
	Topic string
	// NewShard returns the empty state of a partition.
	NewShard func(Context) S
	// NewEpochShard replaces NewShard for a state that belongs to one leader epoch. It is
	// loaded again in each epoch, also if this broker stays the leader.
	NewEpochShard func(ctx Context, epoch int32) S
	Logger        *slog.Logger
	// Linger is how long a batch waits for more records. If it is negative, a batch is
	// appended as soon as no operation is queued (KIP-1217's adaptive linger). In any
	// case a batch waits for the append before it.
	Linger time.Duration
	// WriteTimeout is how long an operation waits for its records to be committed
	// (offsets.commit.timeout.ms); 0 means without a limit.
	WriteTimeout time.Duration
	// LoadBuffer is the number of bytes read at a time when a partition is loaded
	// (offsets.load.buffer.size); 0 means 5 MiB.
	LoadBuffer int
	// Lazy delays the shard of an empty log, and its goroutine, until its first operation.
	// It counts as loaded meanwhile.
	Lazy bool
	// Codec compresses batches.
	Codec log.Codec
	// Pass, which may be nil, is called before a shard does anything. It blocks while
	// the broker is paused, and returns ctx's error when ctx ends.
	Pass func(ctx context.Context) error
}

// maxLoads is the number of partitions that are loaded at the same time.
const maxLoads = 8

// Runtime has a shard for each partition that this broker leads. Its methods may
// be called concurrently.
type Runtime[S Shard] struct {
	config  Config[S]
	image   atomic.Pointer[election.Image]
	ctx     context.Context // The runtime's own life.
	cancel  context.CancelFunc
	loads   chan struct{} // a semaphore of maxLoads
	change  notify.Notifier
	running sync.WaitGroup

	mu         sync.Mutex
	partitions map[int32]*partition[S]
	// ended is closed when the last shard of a partition has been unloaded.
	ended   map[int32]<-chan struct{}
	stopped bool
}

// New returns a runtime without partitions.
func New[S Shard](c Config[S]) *Runtime[S] {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.LoadBuffer <= 0 {
		c.LoadBuffer = 5 << 20
	}
	if c.Pass == nil {
		c.Pass = func(context.Context) error { return nil }
	}
	rt := &Runtime[S]{
		config: c, loads: make(chan struct{}, maxLoads),
		partitions: map[int32]*partition[S]{}, ended: map[int32]<-chan struct{}{},
	}
	rt.ctx, rt.cancel = context.WithCancel(context.Background())
	return rt
}

// Lead loads the partition's shard in the background: this broker leads the partition in
// the epoch (CoordinatorRuntime.scheduleLoadOperation). The shard of the epoch before
// stays, unless it is of [Config].NewEpochShard. An older one is loaded again: another broker
// may have led meanwhile. Update has been called before, so shards always have metadata.
func (rt *Runtime[S]) Lead(number, epoch int32, l Log) {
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
func (rt *Runtime[S]) startLocked(p *partition[S]) {
	p.started, p.before = true, rt.ended[p.number]
	rt.ended[p.number] = p.ended
	rt.running.Go(p.run)
}

// Resign unloads the partition's shard in the background: this broker no longer leads the
// partition from the epoch on (CoordinatorRuntime.scheduleUnloadOperation). Waiting
// operations fail with kerr.NotCoordinator.
func (rt *Runtime[S]) Resign(number, epoch int32) {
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
func (rt *Runtime[S]) Update(m *election.Image) {
	rt.image.Store(m)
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
func (rt *Runtime[S]) Stop() {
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
func (rt *Runtime[S]) Changed() <-chan struct{} { return rt.change.Next() }

// Active returns the partitions whose shards are loaded, in order.
func (rt *Runtime[S]) Active() []int32 {
	return slices.DeleteFunc(rt.Led(), func(n int32) bool { return !rt.Serves(n) })
}

// Serves reports whether the partition's shard is loaded.
func (rt *Runtime[S]) Serves(partition int32) bool {
	rt.mu.Lock()
	p := rt.partitions[partition]
	rt.mu.Unlock()
	return p != nil && p.is(active)
}

// Led returns the partitions that this broker coordinates, in order. It includes those
// that are being loaded or could not be loaded.
func (rt *Runtime[S]) Led() []int32 {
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
func (rt *Runtime[S]) await(
	ctx context.Context, number int32, k kind, f func(p *partition[S], answer func(error)),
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

// Write runs op on the partition's shard and returns when its records are committed, and
// everything written before them, even if op has no records. An error of op is returned
// at once, and nothing is written. Errors of the runtime are kerr's: NotCoordinator,
// CoordinatorLoadInProgress, CoordinatorNotAvailable (not committed in time, but the
// records stay), and UnknownServerError. When ctx ends, Write returns its error, and the
// operation continues.
func (rt *Runtime[S]) Write(ctx context.Context, number int32, op func(S) (Outcome, error)) error {
	return rt.await(ctx, number, changes, func(p *partition[S], answer func(error)) { p.execute(op, nil, answer) })
}

// Run is Write, but returns when op has run. [Outcome].Done learns whether the records are
// committed.
func (rt *Runtime[S]) Run(ctx context.Context, number int32, op func(S) (Outcome, error)) error {
	return rt.await(ctx, number, changes, func(p *partition[S], answer func(error)) {
		out, err := p.call(op)
		answer(err)
		if err == nil {
			p.write(out, nil, nil)
		}
	})
}

// Read runs op, which must not change anything, on the partition's shard. It passes the
// last committed offset: with the timeline's methods that take an epoch, op reads the
// state as of that offset.
func (rt *Runtime[S]) Read(ctx context.Context, number int32, op func(s S, committed int64) error) error {
	return rt.await(ctx, number, reads, func(p *partition[S], answer func(error)) {
		if !p.writes.led {
			answer(kerr.CoordinatorLoadInProgress)
			return
		}
		answer(p.try("running an operation", func() error { return op(p.shard, p.writes.committed) }))
	})
}
