package engine

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/faults"
)

// Own is minikafka's own engine.
type Own struct{ *mini.Cluster }

// node drops the type of a node, and keeps nil.
func node(n *mini.Node, err error) (Node, error) {
	if n == nil {
		return nil, err
	}
	return n, err
}

func nodes(all []*mini.Node) []Node {
	return lists.Map(all, func(n *mini.Node) Node { return n })
}

// own is nil for no node, which the cluster refuses.
func own(n Node) *mini.Node {
	o, _ := n.(*mini.Node)
	return o
}

// Broker implements [Nodes].
func (c Own) Broker(id int32) (Node, error) { return node(c.Cluster.Broker(id)) }

// Brokers implements [Nodes].
func (c Own) Brokers() []Node { return nodes(c.Cluster.Brokers()) }

// AddBroker implements [Nodes].
func (c Own) AddBroker() (Node, error) { return node(c.Cluster.AddBroker()) }

// Controller implements [Nodes].
func (c Own) Controller() (Node, error) { return node(c.Cluster.Controller()) }

// Controllers implements [Nodes].
func (c Own) Controllers() []Node { return nodes(c.Cluster.Controllers()) }

// Leader implements [Nodes].
func (c Own) Leader(topic string, partition int32) (Node, error) {
	return node(c.Cluster.Leader(topic, partition))
}

// Coordinator implements [Nodes].
func (c Own) Coordinator(group string) (Node, error) { return node(c.Cluster.Coordinator(group)) }

// TransactionCoordinator implements [Nodes].
func (c Own) TransactionCoordinator(transactionalID string) (Node, error) {
	return node(c.Cluster.TransactionCoordinator(transactionalID))
}

// Split implements [Links].
func (c Own) Split(nodes ...Node) error { return c.Cluster.Split(lists.Map(nodes, own)...) }

// Cut implements [Links].
func (c Own) Cut(from, to Node) error { return c.Cluster.Cut(own(from), own(to)) }

// Delay implements [Links].
func (c Own) Delay(from, to Node, d, jitter time.Duration) error {
	return c.Cluster.Delay(own(from), own(to), d, jitter)
}

// Lose implements [Links].
func (c Own) Lose(from, to Node, share float64) error {
	return c.Cluster.Lose(own(from), own(to), share)
}

// Elect implements [Topics].
func (c Own) Elect(topic string, partition int32, unclean bool) (Node, error) {
	return node(c.Cluster.Elect(topic, partition, unclean))
}

// WaitLeader implements [Waits].
func (c Own) WaitLeader(topic string, partition int32) (Node, error) {
	return node(c.Cluster.WaitLeader(topic, partition))
}

// WaitLeaderContext implements [Waits].
func (c Own) WaitLeaderContext(ctx context.Context, topic string, partition int32) (Node, error) {
	return node(c.Cluster.WaitLeaderContext(ctx, topic, partition))
}

// Fault implements [Cluster].
func (c Own) Fault(all ...faults.Fault) (FaultHandle, error) {
	h, err := c.Cluster.Fault(all...)
	if err != nil {
		return nil, err
	}
	return h, nil
}

// Faults implements [Cluster].
func (c Own) Faults() []FaultHandle {
	return lists.Map(c.Cluster.Faults(), func(h *mini.FaultHandle) FaultHandle { return h })
}
