package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// await asks the cluster until there is no error.
func (c *Cluster) await(ctx context.Context, what string, ask func(context.Context) error) error {
	return c.Stage().WithState(c.Await(ctx, what, ask))
}

// awaitNode is await for the node that find names.
func (c *Cluster) awaitNode(ctx context.Context, what string, find func(context.Context) (name, error)) (cluster.Node, error) {
	var found name
	err := c.await(ctx, what, func(ctx context.Context) (err error) {
		found, err = find(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.node(found), nil
}

// Wait implements [cluster.Cluster].
func (c *Cluster) Wait(what string, cond func() bool) error { return c.Stage().Wait(what, cond) }

// WaitLeader implements [cluster.Cluster].
func (c *Cluster) WaitLeader(topic string, partition int32) (cluster.Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitLeaderContext(ctx, topic, partition)
}

// WaitLeaderContext implements [cluster.Cluster].
func (c *Cluster) WaitLeaderContext(ctx context.Context, topic string, partition int32) (cluster.Node, error) {
	id, err := c.Proxy.WaitLeader(ctx, topic, partition)
	if err != nil {
		return nil, c.Stage().WithState(err)
	}
	return c.broker(id), nil
}

// WaitISR implements [cluster.Cluster].
func (c *Cluster) WaitISR(topic string, partition int32, ids ...int32) error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitISRContext(ctx, topic, partition, ids...)
}

// WaitISRContext implements [cluster.Cluster].
func (c *Cluster) WaitISRContext(ctx context.Context, topic string, partition int32, ids ...int32) error {
	_, err := c.Proxy.WaitISR(ctx, topic, partition, ids...)
	return c.Stage().WithState(err)
}

// WaitHealthy implements [cluster.Cluster].
func (c *Cluster) WaitHealthy() error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitHealthyContext(ctx)
}

// WaitHealthyContext implements [cluster.Cluster]: it waits until all running brokers are alive for
// each other, and every partition has a leader, and all its replicas on running brokers in sync.
func (c *Cluster) WaitHealthyContext(ctx context.Context) error {
	return c.await(ctx, engine.Healthy, func(ctx context.Context) error {
		up, err := c.running(ctx)
		if err != nil {
			return err
		}
		if len(up) == 0 {
			return errors.New("no broker is running")
		}
		for _, id := range up {
			m, err := c.MetadataOf(ctx, id)
			if err != nil {
				return err
			}
			if err := sick(m, up); err != nil {
				return fmt.Errorf("as broker %d sees it: %w", id, err)
			}
		}
		return nil
	})
}

// sick is what is wrong in a broker's metadata, or nil.
func sick(m *kmsg.MetadataResponse, up []int32) error {
	if len(m.Brokers) != len(up) {
		return fmt.Errorf("%d of %d running brokers are alive", len(m.Brokers), len(up))
	}
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			if p.Leader < 0 {
				return fmt.Errorf("%s/%d has no leader", *t.Topic, p.Partition)
			}
			for _, id := range p.Replicas {
				if slices.Contains(up, id) && !slices.Contains(p.ISR, id) {
					return fmt.Errorf("the replica of %s/%d on broker %d is not in sync", *t.Topic, p.Partition, id)
				}
			}
		}
	}
	return nil
}

var _ cluster.Cluster = (*Cluster)(nil)
