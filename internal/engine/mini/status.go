package mini

import (
	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// NodeStatus is [Cluster.Status] without the partitions.
func (c *Cluster) NodeStatus() *cluster.Status {
	s := &cluster.Status{ClusterID: c.id, Cut: c.nodes.cuts(), Slow: c.nodes.slow(), Faults: c.stage.Faults.Status()}
	active := c.nodes.activeController()
	for _, n := range c.nodes.controllers {
		s.Controllers = append(s.Controllers, cluster.ControllerStatus{ID: n.ID(), State: n.State(), Active: n == active})
	}
	image := c.nodes.image()
	for _, n := range c.nodes.brokers() {
		b := cluster.BrokerStatus{ID: n.ID(), Addr: n.Addr(), Listen: n.otherListenAddr(), Rack: n.config.Rack, State: n.State(), Epoch: -1}
		if image != nil && image.Brokers[b.ID] != nil {
			r := image.Brokers[b.ID]
			b.Registered = true
			b.Fenced = r.Fenced
			b.Epoch = r.Epoch
		}
		if disk := n.disk.now(); disk != (cluster.Disk{}) {
			b.Disk = &disk
		}
		s.Brokers = append(s.Brokers, b)
	}
	return s
}

// otherListenAddr returns where a broker's first listener listens, or "" if it advertises that address.
func (n *Node) otherListenAddr() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if l := n.listeners[0]; l.Listen != l.Advertise {
		return l.Listen
	}
	return ""
}

// Status implements [cluster.Cluster].
func (c *Cluster) Status() cluster.Status {
	var all []election.PartitionRef
	for _, topic := range c.Topics() {
		all = append(all, c.nodes.partitionRefs(topic)...)
	}
	c.finishReplication(all...)
	return c.statusNow()
}

// statusNow is [Cluster.Status] without its wait for replication.
func (c *Cluster) statusNow() cluster.Status {
	s := *c.NodeStatus()
	image := c.metadata()
	if image == nil {
		return s
	}
	outage := c.outage(image)
	for t := range image.Topics.All() {
		for i := range t.Partitions {
			id := log.PartitionID{Topic: t.ID, Partition: int32(i)}
			s.Partitions = append(s.Partitions, c.partitionState(image, t.Name, id, outage))
		}
	}
	return s
}

// Batches implements [cluster.Cluster].
func (c *Cluster) Batches() cluster.BatchReport { return c.batches.Report() }

// ResetBatches implements [cluster.Cluster].
func (c *Cluster) ResetBatches() { c.batches.Reset() }
