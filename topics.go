package minikafka

import (
	"github.com/minikafka/minikafka/server/batches"
	"github.com/minikafka/minikafka/server/cluster"
)

// CreateTopic creates a topic, and returns when clients can use it.
func (c *Cluster) CreateTopic(name string, partitions int, opts ...TopicOption) {
	c.t.Helper()
	check(c.t, c.cluster.CreateTopic(newTopic(name, partitions, opts)))
}

// DeleteTopic deletes a topic.
func (c *Cluster) DeleteTopic(name string) { c.t.Helper(); check(c.t, c.cluster.DeleteTopic(name)) }

// Produce writes records as one batch with acks=all, without a client, and returns
// the offset of the first.
func (c *Cluster) Produce(topic string, partition int32, records ...cluster.Record) (offset int64) {
	c.t.Helper()
	offset, err := c.cluster.Produce(topic, partition, records...)
	return must(c.t, offset, err)
}

// Values makes records without keys, for [Cluster.Produce].
func Values(values ...string) []cluster.Record { return cluster.Values(values...) }

// Strings returns the values of records, as [Values] takes them.
func Strings(records []cluster.Record) []string { return cluster.Strings(records) }

// Records returns what a consumer can read (with isolation.level=read_committed): the
// records of all partitions of a topic, or of those that are named.
func (c *Cluster) Records(topic string, partitions ...int32) []cluster.Record {
	c.t.Helper()
	records, err := c.cluster.Records(topic, partitions...)
	return must(c.t, records, err)
}

// Partition is the state of a partition: its leader, its ISR, and the log of each
// replica.
func (c *Cluster) Partition(topic string, partition int32) cluster.PartitionState {
	c.t.Helper()
	s, err := c.cluster.Partition(topic, partition)
	return must(c.t, s, err)
}

// Elect asks for an election as Kafka's ElectLeaders does: of the preferred leader,
// which is the partition's first replica, or with unclean of any running replica,
// for a partition without a leader. It returns the new leader.
func (c *Cluster) Elect(topic string, partition int32, unclean bool) *Node {
	c.t.Helper()
	return c.node(c.cluster.Elect(topic, partition, unclean))
}

// Group is the state of a consumer group or share group: its members, what is
// assigned to them, and its committed offsets.
func (c *Cluster) Group(id string) cluster.GroupState {
	c.t.Helper()
	g, err := c.cluster.Group(id)
	return must(c.t, g, err)
}

// Transaction is the state of a transactional id.
func (c *Cluster) Transaction(id string) cluster.TransactionState {
	c.t.Helper()
	s, err := c.cluster.Transaction(id)
	return must(c.t, s, err)
}

// Batches reports how producers have sent their batches: how many records and
// bytes each had, and how much time passed between them.
func (c *Cluster) Batches() batches.Report { return c.cluster.Batches() }

// Status is the state of all nodes, links and partitions. It prints as a table.
func (c *Cluster) Status() cluster.Status { return c.cluster.Status() }
