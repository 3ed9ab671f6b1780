package mini

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// Wait implements [cluster.Cluster].
func (c *Cluster) Wait(what string, cond func() bool) error { return c.stage.Wait(what, cond) }

// await is Wait for conditions of this package, for which changes are enough.
func (c *Cluster) await(what string, cond func() bool) error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.stage.Await(ctx, what, cond)
}

// WaitLeader implements [cluster.Cluster].
func (c *Cluster) WaitLeader(topic string, partition int32) (cluster.Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitLeaderContext(ctx, topic, partition)
}

// WaitLeaderContext implements [cluster.Cluster].
func (c *Cluster) WaitLeaderContext(ctx context.Context, topic string, partition int32) (cluster.Node, error) {
	return c.asNode(c.awaitLeader(ctx, topic, partition))
}

func (c *Cluster) awaitLeader(ctx context.Context, topic string, partition int32) (*Node, error) {
	var leader *Node
	err := c.stage.Until(ctx, engine.LeaderOf(topic, partition), func() error {
		leader, _ = c.nodes.leading(topic, partition)
		if leader == nil {
			return noLeader{c, topic, partition}
		}
		return nil
	})
	return leader, err
}

// noLeader explains why no broker serves a partition. It looks for the reason only when a wait has timed out.
type noLeader struct {
	cluster   *Cluster
	topic     string
	partition int32
}

func (e noLeader) Error() string {
	c := e.cluster
	p, err := c.Partition(e.topic, e.partition)
	switch {
	case c.missing(e.topic, e.partition) != nil:
		return "the partition does not exist"
	case err != nil || c.nodes.activeController() == nil:
		return "no controller is active to elect one"
	}
	for _, id := range p.Replicas {
		if n := c.nodes.broker(id); n != nil {
			if err := n.diskError(); err != nil {
				return err.Error()
			}
		}
	}
	var why []string
	for _, id := range p.Replicas {
		is := "waiting for the controller"
		switch n := c.nodes.broker(id); {
		case n == nil:
			is = "removed"
		case !n.up():
			is = string(n.State())
		case !c.nodes.reachesController(n.name):
			is = "cut off from the controller"
		case !slices.Contains(p.ISR, id):
			is = "not in sync"
		}
		why = append(why, fmt.Sprintf("broker %d is %s", id, is))
	}
	if len(p.Replicas) == 1 {
		return why[0] + ", and it has the partition's only replica. " + engine.NeedsReplicas
	}
	return strings.TrimSpace(strings.Join(why, ", ") + ". Only an in-sync replica can lead, and followers that are held or slow for " +
		"replica.lag.time.max.ms are not in sync. " + p.Trouble)
}

// WaitISR implements [cluster.Cluster].
func (c *Cluster) WaitISR(topic string, partition int32, ids ...int32) error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitISRContext(ctx, topic, partition, ids...)
}

// WaitISRContext implements [cluster.Cluster].
func (c *Cluster) WaitISRContext(ctx context.Context, topic string, partition int32, ids ...int32) error {
	return c.stage.Await(ctx, engine.ISROf(topic, partition, ids), func() bool {
		p := c.nodes.partition(topic, partition)
		if p == nil {
			return false
		}
		want := ids
		if len(want) == 0 {
			want = p.Replicas
		}
		return sameSet(p.ISR, want) && c.nodes.knows(topic, partition, p, want)
	})
}

// WaitHealthy implements [cluster.Cluster].
func (c *Cluster) WaitHealthy() error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitHealthyContext(ctx)
}

// WaitHealthyContext implements [cluster.Cluster].
func (c *Cluster) WaitHealthyContext(ctx context.Context) error {
	return c.stage.Await(ctx, engine.Healthy, c.nodes.healthy())
}

func sameSet(a, b []int32) bool {
	a = slices.Sorted(slices.Values(a))
	b = slices.Sorted(slices.Values(b))
	return slices.Equal(a, b)
}
