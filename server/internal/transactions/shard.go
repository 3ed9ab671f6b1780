package transactions

import (
	"cmp"
	"context"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/versioned"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// Decision is the committed outcome of a transaction, whose markers have to be written
// (TransactionMarkerChannelManager's TxnIdAndMarkerEntry).
type Decision struct {
	ID         string
	ProducerID int64
	Epoch      int16
	Commit     bool
	Version    int16
	Partitions []Partition
	// CoordinatorEpoch is that of [Config]. A later coordinator's markers fence these.
	CoordinatorEpoch int32
}

// Config configures a [Shard].
type Config struct {
	// AbortInterval is how often transactions that have timed out are aborted, and
	// ExpireInterval how often transactional ids unused for Expiration are deleted.
	AbortInterval, ExpireInterval, Expiration time.Duration
	// Decided starts writing the markers, after which [Shard.Complete] has to run. ctx
	// ends when the shard is unloaded: the next coordinator starts again.
	Decided func(ctx context.Context, partition int32, d Decision)
	// CoordinatorEpoch is the leader epoch of the shard's partition.
	CoordinatorEpoch int32
	// TimedOut, if set, is called with a transaction as it was, once its abort for its timeout is stored.
	TimedOut func(*Transaction)
}

const versionFeature = "transaction.version"

// transition is a step from one state to the next. The state before it is the visible one.
type transition struct{ before, after *Transaction }

// Shard is the transactional ids of one partition of __transaction_state.
type Shard struct {
	ctx    coordinator.Context
	config Config
	ids    versioned.Map[string, *Transaction]
	// pending are the steps that are not committed yet, by id.
	pending map[string]transition
	life    context.Context // ends when the shard is unloaded
	end     context.CancelFunc
}

var _ coordinator.Shard = (*Shard)(nil)

// New returns an empty shard.
func New(ctx coordinator.Context, c Config) *Shard {
	s := &Shard{ctx: ctx, config: c, ids: timeline.NewMap[string, *Transaction](ctx.Timeline()), pending: map[string]transition{}}
	s.life, s.end = context.WithCancel(context.Background())
	return s
}

// Replay applies a record.
func (s *Shard) Replay(_ coordinator.Position, r coordinator.Record) error {
	id, err := decodeKey(r.Key)
	if err != nil {
		return err
	}
	if r.Value == nil {
		s.ids.Delete(id)
		return nil
	}
	if step, ok := s.pending[id]; ok {
		s.ids.Set(id, step.after) // The record lacks LastEpoch.
		return nil
	}
	t, err := decodeValue(id, r.Value)
	switch {
	case err != nil:
		return err
	case t.State == Dead:
		s.ids.Delete(id)
	default:
		s.ids.Set(id, t)
	}
	return nil
}

// ReplayMarker is never called: no transaction writes to __transaction_state.
func (s *Shard) ReplayMarker(int64, int16, bool) error { return nil }

// Changed does nothing: transactions do not depend on metadata.
func (s *Shard) Changed(*election.Image) {}

// Loaded resumes the transactions that have been decided, once the loaded records are
// sure to be committed.
func (s *Shard) Loaded() {
	// Those that are decided from now on are finished by their own step.
	decided := s.List(func(t *Transaction) bool { return t.State.decided() })
	s.ctx.ScheduleRetried("resume", 0, func() (coordinator.Outcome, error) {
		return coordinator.Outcome{Done: func(err error) {
			if err != nil {
				return
			}
			for _, t := range decided {
				s.finish(t)
			}
		}}, nil
	})
	s.abortRepeatedly()
	s.expireRepeatedly()
}

// Unloaded stops the writing of markers.
func (s *Shard) Unloaded() { s.end() }

// waiting reports whether the last step of an id is not committed yet.
func (s *Shard) waiting(id string) bool { return s.pending[id].after != nil }

// settled reports whether the last step is committed and no markers are being written.
// Otherwise Kafka answers CONCURRENT_TRANSACTIONS.
func (s *Shard) settled(t *Transaction) bool { return !s.waiting(t.ID) && !t.State.decided() }

// version returns the finalized level of transaction.version.
func (s *Shard) version() int16 {
	m := s.ctx.Image()
	if m == nil {
		return 0
	}
	return m.Features[versionFeature]
}

func (s *Shard) nowMs() int64 { return s.ctx.Now().UnixMilli() }

// step replaces a state by the next one, t. If that decides the transaction, its markers are
// written once the step is committed.
func (s *Shard) step(before, t *Transaction) coordinator.Outcome {
	s.pending[t.ID] = transition{before, t}
	return coordinator.Outcome{
		Records: []coordinator.Record{t.record(s.version() >= 1)},
		Done: func(err error) {
			delete(s.pending, t.ID)
			if err == nil && t.State.decided() {
				s.finish(t)
			}
		},
	}
}

// finish starts writing the markers of a decided transaction.
func (s *Shard) finish(t *Transaction) {
	s.config.Decided(s.life, s.ctx.Partition(), Decision{
		ID: t.ID, ProducerID: t.ProducerID, Epoch: t.Epoch, Commit: t.State == PrepareCommit,
		Version: t.Version, Partitions: t.sorted(), CoordinatorEpoch: s.config.CoordinatorEpoch,
	})
}

// Complete ends a transaction once all markers of the decision are written. It does
// nothing if the state has changed since. fresh is an unused producer id, or -1. The error is
// ErrNeedsProducerID if fencing the producer has used up its epochs.
func (s *Shard) Complete(d Decision, fresh int64) (coordinator.Outcome, error) {
	t, ok := s.ids.Get(d.ID)
	if !ok || !t.State.decided() || t.ProducerID != d.ProducerID || t.Epoch != d.Epoch || s.waiting(d.ID) {
		return coordinator.Outcome{}, nil
	}
	n := t.completed(s.nowMs())
	if n.Version >= bumping && n.Epoch == fencingEpoch {
		if fresh == noProducerID {
			return coordinator.Outcome{}, ErrNeedsProducerID
		}
		n.ProducerID, n.Epoch = fresh, 0
	}
	return s.step(t, n), nil
}

// visible returns the last committed state: a step that is not committed may be lost.
func (s *Shard) visible(t *Transaction) *Transaction { return cmp.Or(s.pending[t.ID].before, t) }
