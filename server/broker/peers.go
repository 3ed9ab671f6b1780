package broker

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/replication/fabric"
)

// peerCall is a message of one broker to another: a function to run there. Kafka's
// brokers send requests to each other's listeners. These brokers share a process, so
// nothing has to be encoded, but the fabric delivers the call and a cut link stops it.
type peerCall func(ctx context.Context, peer *Broker)

// servePeer runs a call of another broker once this one has metadata.
func (b *Broker) servePeer(ctx context.Context, f peerCall) error {
	select {
	case <-b.Known():
		f(ctx, b)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// AtLeader runs f on the leader of a partition, which may be this broker, and waits
// while the leader cannot be reached. f has returned, or will not run, when AtLeader
// returns. The error is LEADER_NOT_AVAILABLE without a live leader,
// NOT_LEADER_OR_FOLLOWER if the leader changes meanwhile (which ends f's context), or
// the error of ctx or the fabric.
func (b *Broker) AtLeader(ctx context.Context, topic string, partition int32, f func(ctx context.Context, leader *Broker)) error {
	leader := leaderOf(b.Image(), topic, partition)
	switch leader {
	case -1:
		return kerr.LeaderNotAvailable
	case b.Config.ID:
		f(ctx, b)
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	b.Spawn(func() {
		if b.await(ctx, func(m *election.Image) bool { return leaderOf(m, topic, partition) != leader }) {
			cancel(kerr.NotLeaderForPartition)
		}
	})
	_, err := b.port.Call(ctx, fabric.Broker(leader), peerCall(f))
	if errors.Is(context.Cause(ctx), kerr.NotLeaderForPartition) {
		return kerr.NotLeaderForPartition
	}
	return err
}

// leaderOf returns the leader of a partition, or -1 if it has none that is alive.
func leaderOf(m *election.Image, topic string, partition int32) int32 {
	p := FindPartition(m, topic, partition)
	if p == nil || !m.Brokers[p.Leader].Alive() {
		return -1
	}
	return p.Leader
}

// FindPartition returns a partition by the name of its topic, or nil.
func FindPartition(m *election.Image, topic string, partition int32) *election.Partition {
	t := m.Topics.Get(topic)
	if t == nil || partition < 0 || int(partition) >= len(t.Partitions) {
		return nil
	}
	return t.Partitions[partition]
}

// The pause between two calls of [Broker.Retry] doubles from the first to the last.
const (
	firstRetryPause = 10 * time.Millisecond
	lastRetryPause  = time.Second
)

// Retry calls f until it returns true, or returns false when ctx ends. New metadata
// ends the pause between two calls.
func (b *Broker) Retry(ctx context.Context, f func() bool) bool {
	for pause := firstRetryPause; ; {
		change := b.Changed()
		if f() {
			return true
		}
		select {
		case <-change:
			pause = firstRetryPause
		case <-time.After(pause):
			pause = min(2*pause, lastRetryPause)
		case <-ctx.Done():
			return false
		}
	}
}

// Wait pauses for d. It returns false when ctx ends before.
func Wait(ctx context.Context, d time.Duration) bool { return notify.Sleep(ctx, d) }
