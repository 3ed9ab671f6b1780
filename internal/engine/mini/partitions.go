package mini

import (
	"fmt"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/cluster"
)

// Partition implements [cluster.Cluster].
func (c *Cluster) Partition(topic string, partition int32) (cluster.PartitionState, error) {
	c.finishReplication(election.PartitionRef{Topic: topic, Partition: partition})
	return c.PartitionNow(topic, partition)
}

// PartitionNow implements [engine.Engine].
func (c *Cluster) PartitionNow(topic string, partition int32) (cluster.PartitionState, error) {
	image := c.metadata()
	id, p := findIn(image, topic, partition)
	if p == nil {
		return cluster.PartitionState{}, c.unknownPartition(topic, partition)
	}
	return c.partitionState(image, topic, id, c.outage(image)), nil
}

// Leader implements [cluster.Cluster].
func (c *Cluster) Leader(topic string, partition int32) (cluster.Node, error) {
	return c.asNode(c.leader(topic, partition))
}

func (c *Cluster) leader(topic string, partition int32) (*Node, error) {
	c.finishAppointment(election.PartitionRef{Topic: topic, Partition: partition})
	_, p := findIn(c.metadata(), topic, partition)
	if p == nil {
		return nil, c.unknownPartition(topic, partition)
	}
	n := c.nodes.broker(p.Leader)
	switch {
	case p.Leader < 0:
		return nil, fmt.Errorf("%w: %s/%d: WaitLeader waits for one, and Partition shows the leader -1 instead of failing", cluster.ErrNoLeader, topic, partition)
	case n == nil || n.running() == nil:
		return nil, fmt.Errorf("%w: %s/%d: broker %d is not running", cluster.ErrNoLeader, topic, partition, p.Leader)
	}
	return n, nil
}

// Topics implements [cluster.Cluster].
func (c *Cluster) Topics() []string {
	image := c.metadata()
	if image == nil {
		return nil
	}
	return image.Topics.Names()
}

// metadata returns the newest metadata, also while all nodes are down. It is nil after Close.
func (c *Cluster) metadata() *election.Image {
	if c.isClosed() {
		return nil
	}
	return c.nodes.knownImage()
}

func (c *Cluster) unknownPartition(topic string, partition int32) error {
	if c.isClosed() {
		return cluster.ErrClosed
	}
	return fmt.Errorf("%w: %s/%d", cluster.ErrUnknownTopic, topic, partition)
}

// missing returns an error if the partition does not exist.
func (c *Cluster) missing(topic string, partition int32) error {
	if partition < 0 || int(partition) >= c.nodes.partitionCount(topic) {
		return c.unknownPartition(topic, partition)
	}
	return nil
}

func (c *Cluster) partitionID(topic string, partition int32) (log.PartitionID, error) {
	if id, p := findIn(c.metadata(), topic, partition); p != nil {
		return id, nil
	}
	return log.PartitionID{}, c.unknownPartition(topic, partition)
}

func (c *Cluster) partitionState(image *election.Image, topic string, id log.PartitionID, o engine.Outage) cluster.PartitionState {
	p := image.Partition(id)
	s := cluster.PartitionState{
		Topic: topic, Partition: id.Partition,
		Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
		Replicas: slices.Clone(p.Replicas), ISR: slices.Clone(p.ISR),
		ELR: slices.Clone(p.ELR), LastKnownELR: slices.Clone(p.LastKnownELR),
		HighWatermark: -1, LogStart: -1, Held: c.holds.has(id), MinISR: c.minISROf(image, topic, p),
	}
	for _, broker := range p.Replicas {
		l := cluster.ReplicaState{Broker: broker, LogStart: -1, LogEnd: -1, HighWatermark: -1}
		if n := c.nodes.broker(broker); n != nil {
			if r := n.replica(id); r != nil {
				now := r.State()
				l.Leading = now.Leading
				l.LogStart = now.LogStartOffset
				l.LogEnd = now.LogEndOffset
				l.HighWatermark = now.HighWatermark
			}
		}
		if l.Leading && broker == p.Leader {
			s.HighWatermark = l.HighWatermark
			s.LogStart = l.LogStart
		}
		s.Logs = append(s.Logs, l)
	}
	engine.Diagnose(&s, o)
	return s
}

// outage returns the faults that stand now.
func (c *Cluster) outage(image *election.Image) engine.Outage {
	ns := &c.nodes
	o := engine.Outage{NoQuorum: !ns.quorum(), Risks: sync.OnceValue(func() engine.Risks { return engine.NewRisks(c.findRisks(image)) })}
	for _, n := range ns.brokers() {
		switch {
		case !n.up():
			o.Down = append(o.Down, n.ID())
		case !o.NoQuorum && !ns.isElectable(n.ID()):
			o.CutOff = append(o.CutOff, n.ID())
		}
		if n.running() == nil {
			o.Stopped = append(o.Stopped, n.ID())
		}
		if n.disk.bad.Load() {
			o.BadDisks = append(o.BadDisks, n.ID())
		}
	}
	for _, ends := range ns.fabric.ImpairedLinks() {
		brokers := lists.Filter(ends[:], func(n fabric.Node) bool { return n.Role != fabric.RoleController })
		o.BadLinks = append(o.BadLinks, lists.Map(brokers, func(n fabric.Node) int32 { return n.ID }))
	}
	switch isMajorityUp := 2*len(lists.Filter(ns.controllers, (*Node).up)) > len(ns.controllers); {
	case !isMajorityUp && len(ns.controllers) == 1:
		o.Controllers = "the controller"
	case !isMajorityUp:
		o.Controllers = "a majority of the controllers"
	}
	return o
}
