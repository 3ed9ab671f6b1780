// Package kfake has the API of github.com/twmb/franz-go/pkg/kfake on minikafka's brokers, so
// that tests written for kfake run with one import changed. [Cluster.Minikafka] leads to
// crashes and the audit. docs/KFAKE.md lists the differences.
package kfake

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// Cluster is a running cluster.
type Cluster struct {
	cluster *mini.Cluster
	config  *config
	closed  context.Context
	close   context.CancelFunc
	controls
}

// NewCluster starts a cluster, by default with three brokers on free ports.
func NewCluster(opts ...Opt) (*Cluster, error) {
	c := &Cluster{config: newConfig(opts), controls: controls{turn: make(chan struct{}, 1), byKey: map[int16][]*control{}}}
	c.closed, c.close = context.WithCancel(context.Background())
	err := c.config.err
	if err == nil {
		c.cluster, err = mini.New(c.config.Options)
	}
	if err != nil {
		c.config.network.Close()
		return nil, err
	}
	_, err = c.cluster.Fault(c.interceptor())
	if err = errors.Join(err, c.bindUsers(), c.createACLs()); err != nil {
		c.Close()
		return nil, err
	}
	close(c.config.network.complete)
	return c, nil
}

// MustCluster is [NewCluster], but panics instead of returning an error.
func MustCluster(opts ...Opt) *Cluster {
	c, err := NewCluster(opts...)
	if err != nil {
		panic(err)
	}
	return c
}

// Minikafka returns the same cluster with minikafka's methods. kfake has no such method.
func (c *Cluster) Minikafka() cluster.Cluster { return c.cluster }

// Close wakes control functions that sleep, and ends the cluster.
func (c *Cluster) Close() {
	c.close()
	if err := c.cluster.Close(); err != nil {
		c.config.Logger.Error(err.Error())
	}
	c.config.network.Close()
}

// ListenAddrs are the host:port of all brokers.
func (c *Cluster) ListenAddrs() []string { return c.cluster.Addrs() }

// CreateTopic creates a topic. partitions are as for [SeedTopics], and configs may be nil.
func (c *Cluster) CreateTopic(topic string, partitions int32, configs map[string]string) error {
	return c.cluster.CreateTopic(c.config.topic(topic, partitions, configs))
}

// DeleteTopic deletes a topic.
func (c *Cluster) DeleteTopic(topic string) error { return c.cluster.DeleteTopic(topic) }

// LeaderFor is the id of the broker that leads a partition, or -1.
func (c *Cluster) LeaderFor(topic string, partition int32) int32 {
	return idOf(c.cluster.Leader(topic, partition))
}

// CoordinatorFor is the id of the broker that coordinates a group or a transactional id, or -1.
// In Kafka the two can differ, so it moves the coordinator of transactions to that of the group.
func (c *Cluster) CoordinatorFor(key string) int32 {
	n, err := c.cluster.Coordinator(key)
	if err == nil {
		err = accident.Move(c.cluster, accident.Target{TransactionalID: key}, n.ID())
	}
	return idOf(n, err)
}

func idOf(n cluster.Node, err error) int32 {
	if err != nil {
		return -1
	}
	return n.ID()
}

// MoveTopicPartition makes a broker the leader of a partition. The leader epoch grows even if it leads already.
func (c *Cluster) MoveTopicPartition(topic string, partition, nodeID int32) error {
	if nodeID >= 0 && c.LeaderFor(topic, partition) == nodeID {
		return c.cluster.Stage().NewEpoch(topic, partition)
	}
	return accident.Move(c.cluster, accident.Target{Topic: topic, Partition: partition}, nodeID)
}

// ShufflePartitionLeaders moves each partition to a random broker.
func (c *Cluster) ShufflePartitionLeaders() {
	running := c.runningIDs()
	for _, p := range c.cluster.Status().Partitions {
		if !broker.InternalTopic(p.Topic) && len(running) > 0 {
			c.must(c.MoveTopicPartition(p.Topic, p.Partition, running[rand.IntN(len(running))]))
		}
	}
}

// RehashCoordinators moves the coordinators of all groups and transactions to the next broker.
func (c *Cluster) RehashCoordinators() {
	running := c.runningIDs()
	for _, p := range c.cluster.Status().Partitions {
		if broker.InternalTopic(p.Topic) && len(running) > 1 {
			next := running[(slices.Index(running, p.Leader)+1)%len(running)]
			c.must(c.MoveTopicPartition(p.Topic, p.Partition, next))
		}
	}
}

func (c *Cluster) runningIDs() (ids []int32) {
	for _, n := range c.cluster.Brokers() {
		if n.State() == cluster.Running {
			ids = append(ids, n.ID())
		}
	}
	return ids
}

// must is for kfake's methods that return no error. A test must not continue as if they had worked.
func (c *Cluster) must(err error) {
	if err != nil && c.closed.Err() == nil {
		panic(err)
	}
}

// AddNode starts another broker, and returns its id and port. A negative id means the next
// one, and a port below 1 a free one.
func (c *Cluster) AddNode(nodeID int32, port int) (int32, int, error) {
	n, err := c.cluster.AddBrokerAt(nodeID, loopback(max(port, 0)))
	if err != nil {
		return nodeID, port, err
	}
	_, bound, err := broker.HostPort(n.Addr())
	return n.ID(), int(bound), err
}

// RemoveNode moves the partitions of a broker to others, and ends it.
func (c *Cluster) RemoveNode(nodeID int32) error { return c.cluster.RemoveBroker(nodeID) }
