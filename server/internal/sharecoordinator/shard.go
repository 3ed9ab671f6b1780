// Package sharecoordinator is the part of minikafka's implementation that stores the state of share-partitions:
// their start offsets, and which records after them are acknowledged or were delivered (Kafka's
// ShareCoordinatorShard).
package sharecoordinator

import (
	"fmt"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/versioned"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// Shard is the share-partitions of one partition of __share_group_state.
type Shard struct {
	ctx coordinator.Context
	// perSnapshot is how many updates are written before the next snapshot
	// (share.coordinator.snapshot.update.records.per.snapshot).
	perSnapshot int
	states      versioned.Map[Partition, *state]
	// leaderEpochs and stateEpochs are the highest known ones, and updates is the number
	// of updates since the snapshot.
	leaderEpochs, stateEpochs versioned.Map[Partition, int32]
	updates                   versioned.Map[Partition, int]
}

// New returns an empty shard.
func New(ctx coordinator.Context, perSnapshot int) *Shard {
	r := ctx.Timeline()
	return &Shard{
		ctx: ctx, perSnapshot: perSnapshot,
		states:       timeline.NewMap[Partition, *state](r),
		leaderEpochs: timeline.NewMap[Partition, int32](r),
		stateEpochs:  timeline.NewMap[Partition, int32](r),
		updates:      timeline.NewMap[Partition, int](r),
	}
}

// Replay applies a record.
func (s *Shard) Replay(_ coordinator.Position, r coordinator.Record) error {
	p, typ, known, err := parseKey(r.Key)
	if err != nil || !known {
		return err
	}
	if r.Value == nil {
		if typ == snapshotType {
			s.states.Delete(p)
			s.leaderEpochs.Delete(p)
			s.stateEpochs.Delete(p)
			s.updates.Delete(p)
		}
		return nil
	}
	v, err := parseValue(typ, r.Value)
	if err != nil {
		return fmt.Errorf("%w (group %q)", err, p.Group)
	}
	raise(s.leaderEpochs, p, v.leaderEpoch)
	n, counted := s.updates.Get(p)
	if typ == snapshotType {
		raise(s.stateEpochs, p, v.stateEpoch)
		s.states.Set(p, v)
		if counted && n >= s.perSnapshot {
			s.updates.Set(p, 0)
		}
		return nil
	}
	if before, ok := s.states.Get(p); ok {
		v = before.merge(v)
	}
	s.states.Set(p, v)
	if counted {
		n++
	}
	s.updates.Set(p, n)
	return nil
}

func raise(m versioned.Map[Partition, int32], p Partition, epoch int32) {
	if before, ok := m.Get(p); !ok || before < epoch {
		m.Set(p, epoch)
	}
}

// ReplayMarker is never called: no transaction writes to __share_group_state.
func (s *Shard) ReplayMarker(int64, int16, bool) error { return nil }

// Loaded deletes the states of deleted topics.
func (s *Shard) Loaded() { s.forget() }

// Unloaded does nothing: no operation waits in the shard.
func (s *Shard) Unloaded() {}

// Changed deletes the states of deleted topics.
func (s *Shard) Changed(*election.Image) { s.forget() }

const forgetTimer = "forget"

// forget schedules the deletion of the states of deleted topics
// (ShareCoordinatorShard.maybeCleanupShareState).
func (s *Shard) forget() {
	if len(s.orphans()) == 0 || s.ctx.Scheduled(forgetTimer) {
		return
	}
	s.ctx.ScheduleRetried(forgetTimer, 0, func() (coordinator.Outcome, error) {
		return coordinator.Outcome{Records: s.orphans(), Splits: true}, nil
	})
}

// orphans returns tombstones for the states of deleted topics.
func (s *Shard) orphans() (tombstones []coordinator.Record) {
	m := s.ctx.Image()
	if m == nil {
		return nil
	}
	for p := range s.states.All() {
		if m.Topics.ByID(p.Topic) == nil {
			tombstones = append(tombstones, coordinator.Record{Key: p.key(snapshotType)})
		}
	}
	return tombstones
}
