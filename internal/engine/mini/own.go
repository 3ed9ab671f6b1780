package mini

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Own is minikafka's own engine.
type Own struct{ *Cluster }

// asNode drops the type of a node, and keeps nil.
func asNode(n *Node, err error) (cluster.Node, error) {
	if n == nil {
		return nil, err
	}
	return n, err
}

func asNodes(all []*Node) []cluster.Node {
	return lists.Map(all, func(n *Node) cluster.Node { return n })
}

// ownNode is nil for no node, which the cluster refuses.
func ownNode(n cluster.Node) *Node {
	o, _ := n.(*Node)
	return o
}

// Broker implements [cluster.Nodes].
func (c Own) Broker(id int32) (cluster.Node, error) { return asNode(c.Cluster.Broker(id)) }

// Brokers implements [cluster.Nodes].
func (c Own) Brokers() []cluster.Node { return asNodes(c.Cluster.Brokers()) }

// AddBroker implements [cluster.Nodes].
func (c Own) AddBroker() (cluster.Node, error) { return asNode(c.Cluster.AddBroker()) }

// Controller implements [cluster.Nodes].
func (c Own) Controller() (cluster.Node, error) { return asNode(c.Cluster.Controller()) }

// Controllers implements [cluster.Nodes].
func (c Own) Controllers() []cluster.Node { return asNodes(c.Cluster.Controllers()) }

// Leader implements [cluster.Nodes].
func (c Own) Leader(topic string, partition int32) (cluster.Node, error) {
	return asNode(c.Cluster.Leader(topic, partition))
}

// Coordinator implements [cluster.Nodes].
func (c Own) Coordinator(group string) (cluster.Node, error) {
	return asNode(c.Cluster.Coordinator(group))
}

// TransactionCoordinator implements [cluster.Nodes].
func (c Own) TransactionCoordinator(transactionalID string) (cluster.Node, error) {
	return asNode(c.Cluster.TransactionCoordinator(transactionalID))
}

// Split implements [cluster.Links].
func (c Own) Split(nodes ...cluster.Node) error { return c.Cluster.Split(lists.Map(nodes, ownNode)...) }

// Cut implements [cluster.Links].
func (c Own) Cut(from, to cluster.Node) error { return c.Cluster.Cut(ownNode(from), ownNode(to)) }

// Delay implements [cluster.Links].
func (c Own) Delay(from, to cluster.Node, d, jitter time.Duration) error {
	return c.Cluster.Delay(ownNode(from), ownNode(to), d, jitter)
}

// Lose implements [cluster.Links].
func (c Own) Lose(from, to cluster.Node, share float64) error {
	return c.Cluster.Lose(ownNode(from), ownNode(to), share)
}

// Elect implements [cluster.Topics].
func (c Own) Elect(topic string, partition int32, unclean bool) (cluster.Node, error) {
	return asNode(c.Cluster.Elect(topic, partition, unclean))
}

// WaitLeader implements [cluster.Waits].
func (c Own) WaitLeader(topic string, partition int32) (cluster.Node, error) {
	return asNode(c.Cluster.WaitLeader(topic, partition))
}

// WaitLeaderContext implements [cluster.Waits].
func (c Own) WaitLeaderContext(ctx context.Context, topic string, partition int32) (cluster.Node, error) {
	return asNode(c.Cluster.WaitLeaderContext(ctx, topic, partition))
}

// Fault implements [cluster.Cluster].
func (c Own) Fault(all ...faults.Fault) (cluster.FaultHandle, error) {
	h, err := c.Cluster.Fault(all...)
	if err != nil {
		return nil, err
	}
	return h, nil
}

// Faults implements [cluster.Cluster].
func (c Own) Faults() []cluster.FaultHandle {
	return lists.Map(c.Cluster.Faults(), func(h *FaultHandle) cluster.FaultHandle { return h })
}
