package mini

import (
	"cmp"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// This file looks up topics and partitions in the metadata that the nodes have.

// image is the newest metadata that any node has, or nil.
func (ns *nodeSet) image() *election.Image {
	var newest *election.Image
	offer := func(m *election.Image) {
		if m != nil && (newest == nil || m.Index > newest.Index) {
			newest = m
		}
	}
	for _, n := range ns.controllers {
		if life := n.controlling(); life != nil {
			offer(life.Image())
		}
	}
	for _, life := range ns.runningBrokers {
		offer(life.Image())
	}
	return newest
}

// knownImage is [nodeSet.image], unless newer metadata has ended with its nodes. A controller that has
// restarted replays its log, and has all of it only when it becomes active.
func (ns *nodeSet) knownImage() *election.Image {
	current := ns.image()
	last := ns.lastImage.Load()
	if last == nil || (current != nil && current.Index >= last.Index) {
		return current
	}
	if ns.activeController() != nil {
		return cmp.Or(ns.image(), last)
	}
	return last
}

// find finds a partition in the newest metadata. p is nil if it does not exist.
func (ns *nodeSet) find(topic string, partition int32) (log.PartitionID, *election.Partition) {
	return findIn(ns.image(), topic, partition)
}

func findIn(image *election.Image, topic string, partition int32) (id log.PartitionID, p *election.Partition) {
	if image == nil || image.Topics.Get(topic) == nil {
		return id, nil
	}
	id = log.PartitionID{Topic: image.Topics.Get(topic).ID, Partition: partition}
	return id, image.Partition(id)
}

func (ns *nodeSet) partition(topic string, partition int32) *election.Partition {
	_, p := ns.find(topic, partition)
	return p
}

// partitionCount returns the number of a topic's partitions, also while all nodes are down. It is 0 for an unknown topic.
func (ns *nodeSet) partitionCount(topic string) int {
	image := ns.knownImage()
	if image == nil || image.Topics.Get(topic) == nil {
		return 0
	}
	return len(image.Topics.Get(topic).Partitions)
}

// leading is the partition's leader and its replica, once the leader serves clients in
// the newest epoch.
func (ns *nodeSet) leading(topic string, partition int32) (*Node, *replication.Replica) {
	id, p := ns.find(topic, partition)
	if p == nil {
		return nil, nil
	}
	n := ns.broker(p.Leader)
	if n == nil || n.isPaused() {
		return nil, nil
	}
	life := n.running()
	if life == nil {
		return nil, nil
	}
	r := life.Replicas.Replica(id)
	if r == nil {
		return nil, nil
	}
	if s := r.State(); !s.Leading || s.LeaderEpoch != p.LeaderEpoch {
		return nil, nil
	}
	// It leads a moment before it says so to clients.
	if own := life.Image(); own == nil || own.Partition(id) == nil || own.Partition(id).LeaderEpoch != p.LeaderEpoch {
		return nil, nil
	}
	return n, r
}
