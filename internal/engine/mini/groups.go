package mini

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/server/cluster"
)

// The topics that groups and transactions live in.
const (
	consumerOffsets  = "__consumer_offsets"
	transactionState = "__transaction_state"
)

// Groups implements [cluster.Cluster].
func (c *Cluster) Groups() ([]cluster.GroupState, error) {
	if c.isClosed() {
		return nil, cluster.ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	list := []cluster.GroupState{}
	for _, id := range c.coordinators.groupIDs(ctx) {
		if g := c.coordinators.group(ctx, id); g.State != cluster.DeadGroup {
			list = append(list, g)
		}
	}
	return list, nil
}

// Group implements [cluster.Cluster].
func (c *Cluster) Group(id string) (cluster.GroupState, error) {
	if c.isClosed() {
		return cluster.GroupState{}, cluster.ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	return c.coordinators.group(ctx, id), nil
}

// AskAboutGroup implements [engine.Engine].
func (c *Cluster) AskAboutGroup(ctx context.Context, id string) (cluster.GroupState, error) {
	g := c.coordinators.group(ctx, id)
	if g.Coordinator < 0 {
		return g, errors.New(c.coordinators.whyNone(id))
	}
	return g, nil
}

// Coordinator implements [cluster.Cluster].
func (c *Cluster) Coordinator(group string) (cluster.Node, error) {
	return c.waitCoordinator("group "+group, consumerOffsets, group)
}

// TransactionCoordinator implements [cluster.Cluster].
func (c *Cluster) TransactionCoordinator(transactionalID string) (cluster.Node, error) {
	return c.waitCoordinator("transactional id "+transactionalID, transactionState, transactionalID)
}

func (c *Cluster) waitCoordinator(of, topic, key string) (cluster.Node, error) {
	var n *Node
	err := c.await("a coordinator of "+of, func() bool {
		c.coordinators.createTopic(topic)
		var p int32
		n, p = c.coordinators.find(topic, key)
		return n != nil && n.coordinates(topic, p)
	})
	return c.asNode(n, err)
}

// coordinates reports whether the broker has loaded the state of a partition.
func (n *Node) coordinates(topic string, partition int32) bool {
	life := n.running()
	return life != nil && life.Coordinates(topic, partition)
}
