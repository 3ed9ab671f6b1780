package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

// The types of coordinators.
const (
	ofGroups       int8 = 0
	ofTransactions int8 = 1
)

// coordinator asks for the coordinator of a group or transactional id. Kafka creates its topic.
func (c *Cluster) coordinator(ctx context.Context, of int8, key string) (int32, error) {
	q := &kmsg.FindCoordinatorRequest{CoordinatorType: of, CoordinatorKey: key, CoordinatorKeys: []string{key}}
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err != nil {
		return -1, err
	}
	r := resp.(*kmsg.FindCoordinatorResponse)
	if len(r.Coordinators) > 0 {
		return r.Coordinators[0].NodeID, kerr.ErrorForCode(r.Coordinators[0].ErrorCode)
	}
	return r.NodeID, kerr.ErrorForCode(r.ErrorCode)
}

// Coordinator implements [cluster.Cluster].
func (c *Cluster) Coordinator(group string) (cluster.Node, error) {
	return c.waitCoordinator("a coordinator of group "+group, ofGroups, group, func(ctx context.Context, ask engine.Asker) string {
		return engine.DescribeGroup(ctx, ask, 0, group).State
	})
}

// TransactionCoordinator implements [cluster.Cluster].
func (c *Cluster) TransactionCoordinator(id string) (cluster.Node, error) {
	return c.waitCoordinator("a coordinator of transactional id "+id, ofTransactions, id, func(ctx context.Context, ask engine.Asker) string {
		return engine.DescribeTransaction(ctx, ask, 0, id, c.leaderOf(ctx)).State
	})
}

// waitCoordinator waits for a coordinator that has loaded its state, which is empty before.
func (c *Cluster) waitCoordinator(what string, of int8, key string, state func(context.Context, engine.Asker) string) (cluster.Node, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	return c.awaitNode(ctx, what, func(ctx context.Context) (name, error) {
		id, err := c.coordinator(ctx, of, key)
		if err == nil && state(ctx, c.asker(id)) == "" {
			err = fmt.Errorf("broker %d does not coordinate it yet", id)
		}
		return name{id: id}, err
	})
}

// asker asks one broker.
func (c *Cluster) asker(broker int32) engine.Asker {
	return func(ctx context.Context, q kmsg.Request) (kmsg.Response, error) { return c.Ask(ctx, broker, q) }
}

// askCoordinator returns how to ask the coordinator of a key, and its id or -1. The Asker is nil if the
// internal topic does not exist, and fails if no coordinator is found.
func (c *Cluster) askCoordinator(ctx context.Context, topic string, of int8, key string) (engine.Asker, int32) {
	if _, err := c.described(ctx, topic); errors.Is(err, cluster.ErrUnknownTopic) {
		return nil, -1 // and the question creates no topic
	}
	broker, err := c.coordinator(ctx, of, key)
	if err != nil {
		return func(context.Context, kmsg.Request) (kmsg.Response, error) { return nil, err }, -1
	}
	return c.asker(broker), broker
}

// Coordinators returns all running brokers, because a cluster may hide its internal topics from the proxy's user.
func (c *Cluster) Coordinators(ctx context.Context, topic string) ([]int32, error) {
	m, err := c.Metadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	running := lists.Map(m.Brokers, func(b kmsg.MetadataResponseBroker) int32 { return b.NodeID })
	for _, p := range m.Topics[0].Partitions {
		if !slices.Contains(running, p.Leader) {
			return running, fmt.Errorf("%s/%d has no running leader", topic, p.Partition)
		}
	}
	return running, nil
}

// leaderOf finds the leaders of partitions.
func (c *Cluster) leaderOf(ctx context.Context) func(string, int32) engine.Asker {
	return func(topic string, partition int32) engine.Asker {
		id, err := c.Proxy.WaitLeader(ctx, topic, partition)
		if err != nil {
			return nil
		}
		return c.asker(id)
	}
}

// Group implements [cluster.Cluster].
func (c *Cluster) Group(id string) (cluster.GroupState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	ask, broker := c.askCoordinator(ctx, "__consumer_offsets", ofGroups, id)
	return engine.DescribeGroup(ctx, ask, broker, id), nil
}

// AskAboutGroup implements [engine.Engine].
func (c *Cluster) AskAboutGroup(ctx context.Context, id string) (cluster.GroupState, error) {
	broker, err := c.coordinator(ctx, ofGroups, id)
	if err != nil {
		return cluster.GroupState{}, errors.New("FindCoordinator has failed: " + escape.Name(err.Error()))
	}
	return engine.DescribeGroup(ctx, c.asker(broker), broker, id), nil
}

// Groups implements [cluster.Cluster].
func (c *Cluster) Groups() ([]cluster.GroupState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	list := []cluster.GroupState{}
	for _, broker := range c.running() {
		resp, err := c.Ask(ctx, broker, kmsg.NewPtrListGroupsRequest())
		if err != nil {
			return nil, err
		}
		for _, g := range resp.(*kmsg.ListGroupsResponse).Groups {
			list = append(list, engine.DescribeGroup(ctx, c.asker(broker), broker, g.Group))
		}
	}
	slices.SortFunc(list, func(a, b cluster.GroupState) int { return cmp.Compare(a.ID, b.ID) })
	return list, nil
}

// Transaction implements [cluster.Cluster].
func (c *Cluster) Transaction(id string) (cluster.TransactionState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	ask, broker := c.askCoordinator(ctx, "__transaction_state", ofTransactions, id)
	return engine.DescribeTransaction(ctx, ask, broker, id, c.leaderOf(ctx)), nil
}

// Transactions implements [cluster.Cluster].
func (c *Cluster) Transactions() ([]cluster.TransactionState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	list := []cluster.TransactionState{}
	for _, broker := range c.running() {
		resp, err := c.Ask(ctx, broker, kmsg.NewPtrListTransactionsRequest())
		if err != nil {
			return nil, err
		}
		for _, t := range resp.(*kmsg.ListTransactionsResponse).TransactionStates {
			list = append(list, engine.DescribeTransaction(ctx, c.asker(broker), broker, t.TransactionalID, c.leaderOf(ctx)))
		}
	}
	slices.SortFunc(list, func(a, b cluster.TransactionState) int { return cmp.Compare(a.ID, b.ID) })
	return list, nil
}
