package proxy

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/engine"
)

// WaitLeader waits until a partition has a leader that serves clients, and returns its id.
func (p *Proxy) WaitLeader(ctx context.Context, topic string, partition int32) (leader int32, err error) {
	err = p.awaitPartition(ctx, engine.LeaderOf(topic, partition), topic, partition, func(ctx context.Context, m *partitionState) (err error) {
		leader = m.Leader
		if leader < 0 && len(m.Replicas) == 1 {
			return fmt.Errorf("broker %d is down, and it has the partition's only replica. %s", m.Replicas[0], engine.NeedsReplicas)
		}
		if leader < 0 {
			return fmt.Errorf("none of the replicas %v is both running and in sync", m.Replicas)
		}
		// It may be gone, though the cluster has not noticed that yet, or may not know yet that it leads.
		_, err = p.offset(ctx, leader, topic, partition, offsetSpec{time: fetched.Latest, replica: fetched.Consumer})
		return err
	})
	return leader, err
}

// WaitISR waits until the in-sync replicas of a partition are exactly these brokers; without ids,
// all its replicas. It returns them, sorted.
func (p *Proxy) WaitISR(ctx context.Context, topic string, partition int32, ids ...int32) (isr []int32, err error) {
	err = p.awaitPartition(ctx, engine.ISROf(topic, partition, ids), topic, partition, func(_ context.Context, m *partitionState) error {
		want := ids
		if len(ids) == 0 {
			want = m.Replicas
		}
		want = slices.Sorted(slices.Values(want))
		isr = slices.Sorted(slices.Values(m.ISR))
		if !slices.Equal(want, isr) {
			return fmt.Errorf("%v are in sync, not %v", isr, want)
		}
		return nil
	})
	return isr, err
}

var errNotYet = errors.New("not yet")

type partitionState = kmsg.MetadataResponseTopicPartition

// awaitPartition is Await with the state of a partition at each try.
func (p *Proxy) awaitPartition(ctx context.Context, what, topic string, partition int32, ask func(context.Context, *partitionState) error) error {
	return p.Await(ctx, what, func(ctx context.Context) error {
		m, err := p.partition(ctx, topic, partition)
		if err != nil {
			return err
		}
		return ask(ctx, m)
	})
}

// partition asks once for the state of a partition. A topic that is unknown may still be created.
func (p *Proxy) partition(ctx context.Context, topic string, partition int32) (*partitionState, error) {
	m, err := p.newestMetadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	for _, state := range m.Topics[0].Partitions {
		if state.Partition == partition {
			return &state, nil
		}
	}
	return nil, kerr.UnknownTopicOrPartition
}

// addresses are the brokers' own, by their ids.
func (p *Proxy) addresses() map[int32]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := map[int32]string{}
	for id, n := range p.nodes {
		all[id] = n.address
	}
	return all
}
