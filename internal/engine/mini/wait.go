package mini

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/engine"
)

// Wait returns when cond is true. It fails, with the state of the cluster, when
// that takes longer than Options.WaitTimeout. cond is evaluated on the caller's
// goroutine after every change of the cluster, and every 10 ms (less often after the
// first second), so it may also depend on the caller's own state. what completes the
// sentence "timed out waiting for".
func (c *Cluster) Wait(what string, cond func() bool) error { return c.stage.Wait(what, cond) }

// await is Wait for conditions of this package, for which changes are enough.
func (c *Cluster) await(what string, cond func() bool) error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.stage.Await(ctx, what, cond)
}

// WaitLeader waits until a partition has a leader that is running, is not paused,
// and serves clients.
func (c *Cluster) WaitLeader(topic string, partition int32) (*Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitLeaderContext(ctx, topic, partition)
}

// WaitLeaderContext is WaitLeader until ctx ends.
func (c *Cluster) WaitLeaderContext(ctx context.Context, topic string, partition int32) (*Node, error) {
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
	return strings.Join(why, ", ") + ". Only an in-sync replica can lead, and followers that are held or slow for " +
		"replica.lag.time.max.ms are not in sync. Bring the last leader back, or elect an unclean one"
}

// WaitISR waits until the in-sync replicas of a partition are exactly these
// brokers, in any order; without ids, all its replicas. The partition's leader, if
// it has one, knows this ISR by then and answers its next request accordingly.
func (c *Cluster) WaitISR(topic string, partition int32, ids ...int32) error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitISRContext(ctx, topic, partition, ids...)
}

// WaitISRContext is WaitISR until ctx ends.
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

// WaitHealthy waits until everything works as far as nodes are running: the
// brokers know each other as alive, every partition has a leader that serves
// clients, coordinators have loaded, and all replicas on running brokers are in
// sync. Paused brokers do not count as running.
func (c *Cluster) WaitHealthy() error {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.WaitHealthyContext(ctx)
}

// WaitHealthyContext is WaitHealthy until ctx ends.
func (c *Cluster) WaitHealthyContext(ctx context.Context) error {
	return c.stage.Await(ctx, engine.Healthy, c.nodes.healthy())
}

func sameSet(a, b []int32) bool {
	a = slices.Sorted(slices.Values(a))
	b = slices.Sorted(slices.Values(b))
	return slices.Equal(a, b)
}
