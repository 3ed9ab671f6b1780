package coordinator

import (
	"context"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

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

// Runtime has a shard for each partition that this broker leads. Its methods may
// be called concurrently.
type Runtime[S Shard] struct {
	*host
}

// New returns a runtime without partitions.
func New[S Shard](c Config[S]) *Runtime[S] {
	config := Config[Shard]{
		Topic:        c.Topic,
		NewShard:     func(ctx Context) Shard { return c.NewShard(ctx) },
		Logger:       c.Logger,
		Linger:       c.Linger,
		WriteTimeout: c.WriteTimeout,
		LoadBuffer:   c.LoadBuffer,
		Lazy:         c.Lazy,
		Codec:        c.Codec,
		Pass:         c.Pass,
	}
	if c.NewEpochShard != nil {
		config.NewEpochShard = func(ctx Context, epoch int32) Shard { return c.NewEpochShard(ctx, epoch) }
	}
	return &Runtime[S]{newHost(config)}
}

// onShard adapts an operation for the host. All shards of a Runtime[S] are of the type S.
func onShard[S Shard](op func(S) (Outcome, error)) func(Shard) (Outcome, error) {
	return func(shard Shard) (Outcome, error) { return op(shard.(S)) }
}

// Write runs op on the partition's shard and returns when its records are committed, and
// everything written before them, even if op has no records. An error of op is returned
// at once, and nothing is written. Errors of the runtime are kerr's: NotCoordinator,
// CoordinatorLoadInProgress, CoordinatorNotAvailable (not committed in time, but the
// records stay), and UnknownServerError. When ctx ends, Write returns its error, and the
// operation continues.
func (rt *Runtime[S]) Write(ctx context.Context, number int32, op func(S) (Outcome, error)) error {
	return rt.await(ctx, number, changes, func(p *partition, answer func(error)) { p.execute(onShard(op), nil, answer) })
}

// Run is Write, but returns when op has run. [Outcome].Done learns whether the records are
// committed.
func (rt *Runtime[S]) Run(ctx context.Context, number int32, op func(S) (Outcome, error)) error {
	return rt.await(ctx, number, changes, func(p *partition, answer func(error)) {
		out, err := p.call(onShard(op))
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
	return rt.await(ctx, number, reads, func(p *partition, answer func(error)) {
		if !p.writes.led {
			answer(kerr.CoordinatorLoadInProgress)
			return
		}
		answer(p.try("running an operation", func() error { return op(p.shard.(S), p.writes.committed) }))
	})
}
