package mini

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// coordinators finds the brokers that coordinate groups and transactions, and asks them as a client would.
type coordinators struct{ nodes *nodeSet }

// find returns the leader of a key's partition of an internal topic; nil if there is
// none.
func (co coordinators) find(topic, key string) (n *Node, partition int32) {
	image := co.nodes.image()
	if image == nil || image.Topics.Get(topic) == nil {
		return nil, -1
	}
	partition = broker.CoordinatorPartition(key, int32(len(image.Topics.Get(topic).Partitions)))
	n, _ = co.nodes.leading(topic, partition)
	return n, partition
}

// all returns the brokers that coordinate a partition of an internal topic. The error names a partition that has none.
func (co coordinators) all(topic string) (ids []int32, err error) {
	for p := range int32(co.nodes.partitionCount(topic)) {
		n, _ := co.nodes.leading(topic, p)
		switch {
		case n == nil:
			err = cmp.Or(err, fmt.Errorf("%s/%d has no running leader", topic, p))
		case !n.coordinates(topic, p):
			err = cmp.Or(err, fmt.Errorf("%v is still loading %s/%d", n, topic, p))
		case !slices.Contains(ids, n.ID()):
			ids = append(ids, n.ID())
		}
	}
	return ids, err
}

// createTopic makes a broker create an internal topic unless it exists.
func (co coordinators) createTopic(topic string) {
	if image := co.nodes.image(); image == nil || image.Topics.Get(topic) != nil {
		return
	}
	for n, life := range co.nodes.runningBrokers {
		if n.up() && life.Image() != nil {
			life.AutoCreate([]string{topic})
			return
		}
	}
}

// ask returns how to ask the coordinator of a key, and its id or -1. The Asker is nil if the
// internal topic does not exist, and fails if its partition has no leader.
func (co coordinators) ask(topic, key string) (engine.Asker, int32) {
	if image := co.nodes.knownImage(); image != nil && image.Topics.Get(topic) == nil {
		return nil, -1
	}
	if n, _ := co.find(topic, key); n != nil {
		return n.ask, n.ID()
	}
	return func(context.Context, kmsg.Request) (kmsg.Response, error) { return nil, cluster.ErrNoLeader }, -1
}

// groupIDs returns the ids of all groups whose coordinators can be reached, sorted.
func (co coordinators) groupIDs(ctx context.Context) []string {
	var ids []string
	for _, n := range co.nodes.brokers() {
		listed, _ := engine.ListGroups(ctx, n.ask, kmsg.ListGroupsRequest{Version: 5})
		for _, id := range listed {
			if by, _ := co.find(consumerOffsets, id); by == n {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// group describes a group.
func (co coordinators) group(ctx context.Context, id string) cluster.GroupState {
	of, coordinator := co.ask(consumerOffsets, id)
	g, _ := engine.DescribeGroup(ctx, of, coordinator, id) // The state shows a failure.
	n := co.nodes.broker(coordinator)
	if n == nil || len(g.Members) == 0 || g.State == "Stable" {
		return g
	}
	if life := n.running(); life != nil {
		left := life.Awaited(ctx, id)
		for i := range g.Members {
			g.Members[i].TimeLeft = left[g.Members[i].ID]
		}
	}
	return g
}

// whyNone says why a group has no coordinator.
func (co coordinators) whyNone(group string) string {
	if co.nodes.image() == nil {
		return "no node has the cluster's metadata"
	}
	_, number := co.find(consumerOffsets, group)
	p := co.nodes.partition(consumerOffsets, number)
	if p == nil {
		return consumerOffsets + " has not been created, which takes as many running brokers as offsets.topic.replication.factor"
	}
	return fmt.Sprintf("%s/%d has no running leader; its replicas are on the brokers %v", consumerOffsets, number, p.Replicas)
}

// transactionalIDs returns the ids whose coordinators can be reached, sorted. If states are given, the
// transaction of an id must be in one of them.
func (co coordinators) transactionalIDs(ctx context.Context, states ...string) []string {
	var ids []string
	for _, n := range co.nodes.brokers() {
		listed, _ := engine.ListTransactions(ctx, n.ask, states...)
		for _, id := range listed {
			if by, _ := co.find(transactionState, id); by == n {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// transaction describes a transactional id.
func (co coordinators) transaction(ctx context.Context, id string) cluster.TransactionState {
	of, coordinator := co.ask(transactionState, id)
	s, _ := engine.DescribeTransaction(ctx, of, coordinator, id, func(topic string, partition int32) engine.Asker {
		if leader, _ := co.nodes.leading(topic, partition); leader != nil {
			return leader.ask
		}
		return nil
	})
	return s // Its state shows a failure.
}

// ending reports whether a transaction with records in a partition was committed or
// aborted, and may not have its marker there yet.
func (co coordinators) ending(ctx context.Context, topic string, partition int32) bool {
	for _, id := range co.transactionalIDs(ctx, engine.PrepareStates...) {
		s := co.transaction(ctx, id)
		if strings.HasPrefix(s.State, "Prepare") && slices.ContainsFunc(s.Partitions, func(p cluster.TransactionPartition) bool {
			return p.Topic == topic && p.Partition == partition
		}) {
			return true
		}
	}
	return false
}

// mayEnd reports whether a partition may still get a marker of a transaction that has ended.
func (co coordinators) mayEnd(ctx context.Context, topic string, partition int32) bool {
	for p := int32(0); co.nodes.partition(transactionState, p) != nil; p++ {
		if n, _ := co.nodes.leading(transactionState, p); n == nil || !n.coordinates(transactionState, p) {
			return true
		}
	}
	return co.ending(ctx, topic, partition)
}
