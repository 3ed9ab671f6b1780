package sharecoordinator

import (
	"cmp"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/versioned"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/share"
)

// Partition is a share-partition: a partition for one group.
type Partition struct {
	Group     string
	Topic     log.TopicID
	Partition int32
}

// State is the state of a share-partition.
type State struct {
	StateEpoch  int32
	LeaderEpoch int32
	// Start is the share-partition start offset, or -1.
	Start int64
	// DeliveryComplete is how many records from Start on are acknowledged or archived; -1
	// means unknown.
	DeliveryComplete int32
	Batches          []share.StateBatch
}

// Error is an error for a client, with Kafka's code.
type Error struct {
	Code    *kerr.Error
	Message string
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the code.
func (e *Error) Unwrap() error { return e.Code }

func invalid(message string) error { return &Error{kerr.InvalidRequest, message} }

// refused returns an error with Kafka's message for the code.
func refused(code *kerr.Error) error {
	message := "This server does not host this topic-partition."
	switch code {
	case kerr.FencedLeaderEpoch:
		message = "The leader epoch in the request is older than the epoch on the broker."
	case kerr.FencedStateEpoch:
		message = "The share coordinator rejected the request because the share-group state epoch did not match."
	}
	return &Error{code, message}
}

// notNegative refuses a negative number.
func notNegative(what string, n int32) error {
	if n < 0 {
		return invalid("The " + what + " cannot be a negative number.")
	}
	return nil
}

// notFenced refuses an epoch below the highest known one.
func notFenced(epochs versioned.Map[Partition, int32], p Partition, epoch int32, code *kerr.Error) error {
	if highest, ok := epochs.Get(p); ok && highest > epoch {
		return refused(code)
	}
	return nil
}

// checkLeader makes the checks of the operations of a partition's leader, and returns the state.
func (s *Shard) checkLeader(operation string, p Partition, leaderEpoch, stateEpoch int32) (*state, error) {
	err := cmp.Or(notNegative("partition id", p.Partition), notNegative("leader epoch", leaderEpoch), notNegative("state epoch", stateEpoch))
	now, ok := s.states.Get(p)
	if err == nil && !ok {
		err = invalid(operation + " operation on uninitialized share partition not allowed.")
	}
	return now, cmp.Or(err, notFenced(s.leaderEpochs, p, leaderEpoch, kerr.FencedLeaderEpoch),
		notFenced(s.stateEpochs, p, stateEpoch, kerr.FencedStateEpoch), s.exists(p))
}

// exists returns an error for an unknown partition.
func (s *Shard) exists(p Partition) error {
	m := s.ctx.Image()
	if m != nil {
		if t := m.Topics.ByID(p.Topic); t != nil && int(p.Partition) < len(t.Partitions) {
			return nil
		}
	}
	return refused(kerr.UnknownTopicOrPartition)
}

// Initialize creates or resets the state of a share-partition. Errors are kerr's
// InvalidRequest, FencedStateEpoch and UnknownTopicOrPartition.
func (s *Shard) Initialize(p Partition, stateEpoch int32, start int64) (coordinator.Outcome, error) {
	err := cmp.Or(notNegative("partition id", p.Partition), notNegative("state epoch", stateEpoch),
		notFenced(s.stateEpochs, p, stateEpoch, kerr.FencedStateEpoch), s.exists(p))
	if err != nil {
		return coordinator.Outcome{}, err
	}
	now := s.ctx.Now().UnixMilli()
	fresh := &state{
		stateEpoch: stateEpoch, leaderEpoch: 0, start: start, deliveryComplete: -1, created: now, written: now,
	}
	if start >= 0 {
		fresh.deliveryComplete = 0
	}
	if before, ok := s.states.Get(p); ok {
		fresh.snapshotEpoch = before.snapshotEpoch + 1
	}
	return coordinator.Outcome{Records: []coordinator.Record{fresh.snapshot(p)}}, nil
}

// Write merges a change into the state of a share-partition. Errors are kerr's InvalidRequest,
// FencedLeaderEpoch, FencedStateEpoch and UnknownTopicOrPartition.
func (s *Shard) Write(p Partition, w State) (coordinator.Outcome, error) {
	before, err := s.checkLeader("Write", p, w.LeaderEpoch, w.StateEpoch)
	if err != nil {
		return coordinator.Outcome{}, err
	}
	for _, b := range w.Batches {
		if b.Last < b.First {
			return coordinator.Outcome{}, &Error{kerr.UnknownServerError, "A batch ends before it begins."}
		}
	}
	// A late write must not move the start offset back.
	return s.record(p, before, State{
		LeaderEpoch: before.leaderEpoch, Start: max(w.Start, before.start),
		DeliveryComplete: before.laterComplete(w), Batches: w.Batches,
	}), nil
}

// laterComplete returns the delivery complete count after a write.
func (s *state) laterComplete(w State) int32 {
	switch {
	case w.Start > s.start:
		return w.DeliveryComplete
	case w.Start < s.start:
		return s.deliveryComplete
	}
	return max(w.DeliveryComplete, s.deliveryComplete)
}

// record writes an update, or a snapshot after many updates.
func (s *Shard) record(p Partition, before *state, w State) coordinator.Outcome {
	next := &state{
		snapshotEpoch: before.snapshotEpoch, stateEpoch: before.stateEpoch, leaderEpoch: w.LeaderEpoch,
		start: w.Start, deliveryComplete: w.DeliveryComplete,
	}
	n, _ := s.updates.Get(p)
	if n < s.perSnapshot {
		next.batches = share.Combine(nil, w.Batches, w.Start)
		return coordinator.Outcome{Records: []coordinator.Record{next.update(p)}}
	}
	next.snapshotEpoch++
	next.created = s.ctx.Now().UnixMilli()
	next.written = next.created
	next.batches = share.Combine(before.batches, w.Batches, w.Start)
	return coordinator.Outcome{Records: []coordinator.Record{next.snapshot(p)}}
}

// merge returns the state after an update (ShareCoordinatorShard.merge).
func (s *state) merge(u *state) *state {
	merged := *s
	if u.start != -1 {
		merged.start = u.start
	}
	if u.leaderEpoch != -1 {
		merged.leaderEpoch = u.leaderEpoch
	}
	merged.deliveryComplete = u.deliveryComplete
	merged.batches = share.Combine(s.batches, u.batches, merged.start)
	return &merged
}

// Read returns the state of a share-partition to the leader of an epoch, and fences earlier
// leaders. Its errors are Write's.
func (s *Shard) Read(p Partition, leaderEpoch int32) (State, coordinator.Outcome, error) {
	now, err := s.checkLeader("Read", p, leaderEpoch, math.MaxInt32) // No state epoch fences a read.
	if err != nil {
		return State{}, coordinator.Outcome{}, err
	}
	found := State{now.stateEpoch, leaderEpoch, now.start, now.deliveryComplete, now.batches}
	if epoch, ok := s.leaderEpochs.Get(p); ok && epoch == leaderEpoch {
		return found, coordinator.Outcome{}, nil
	}
	return found, s.record(p, now, State{LeaderEpoch: leaderEpoch, Start: now.start, DeliveryComplete: now.deliveryComplete}), nil
}

// Summary returns the state of a share-partition without its batches. Without a state,
// Start is -1. Errors are kerr's InvalidRequest and UnknownTopicOrPartition.
func (s *Shard) Summary(p Partition) (State, error) {
	if err := cmp.Or(notNegative("partition id", p.Partition), s.exists(p)); err != nil {
		return State{}, err
	}
	now, ok := s.states.Get(p)
	if !ok {
		return State{Start: -1, DeliveryComplete: -1}, nil
	}
	return State{now.stateEpoch, now.leaderEpoch, now.start, now.deliveryComplete, nil}, nil
}

// Delete deletes the state of a share-partition, if it exists. Its errors are Summary's.
func (s *Shard) Delete(p Partition) (coordinator.Outcome, error) {
	if err := cmp.Or(notNegative("partition id", p.Partition), s.exists(p)); err != nil {
		return coordinator.Outcome{}, err
	}
	if _, ok := s.states.Get(p); !ok {
		return coordinator.Outcome{}, nil
	}
	return coordinator.Outcome{Records: []coordinator.Record{{Key: p.key(snapshotType)}}}, nil
}
