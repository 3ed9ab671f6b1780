package mini

import (
	"slices"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/notify"
)

// This file has the conditions that the methods of a cluster wait for.

// allJoined reports whether all running brokers know each other as alive.
func (ns *nodeSet) allJoined() bool {
	newest := ns.image()
	if newest == nil {
		return false
	}
	for n, life := range ns.runningBrokers {
		if n.isPaused() {
			continue
		}
		if !notify.Closed(life.Ready()) || !newest.Brokers[n.ID()].Alive() {
			return false
		}
		if own := life.Image(); own == nil || own.Index < newest.Index {
			return false
		}
	}
	return true
}

// seen reports whether every live broker that can be reached has the metadata of an index.
func (ns *nodeSet) seen(index uint64) bool {
	image := ns.image()
	active := ns.activeController()
	if image == nil || active == nil {
		return false
	}
	for n, life := range ns.runningBrokers {
		if !image.Brokers[n.ID()].Alive() || !ns.linked(n.name, active.name) {
			continue
		}
		if own := life.Image(); own == nil || own.Index < index {
			return false
		}
	}
	return true
}

// served reports whether the leaders of a new topic's partitions serve clients, or the topic has been deleted again.
func (ns *nodeSet) served(topic string) bool {
	image := ns.image()
	if image == nil {
		return false
	}
	if image.Topics.Get(topic) == nil {
		return true
	}
	for p, registered := range image.Topics.Get(topic).Partitions {
		if n, _ := ns.leading(topic, int32(p)); n == nil && registered.Leader >= 0 {
			return false
		}
	}
	return true
}

// knows reports whether the leader has this ISR, if it can have heard of it from the
// controller.
func (ns *nodeSet) knows(topic string, partition int32, p *election.Partition, isr []int32) bool {
	n := ns.broker(p.Leader)
	if n == nil || n.running() == nil || !ns.reachesController(n.name) {
		return true
	}
	_, r := ns.leading(topic, partition)
	return r != nil && sameSet(r.State().ISR, isr)
}

// electionOver reports whether a partition has a leader that serves clients, or no replica that could become one.
func (ns *nodeSet) electionOver(topic string, n int32, p *election.Partition) bool {
	_, r := ns.leading(topic, n)
	mayLead := func(broker int32) bool { return ns.isElectable(broker) && !ns.isOffline(broker, topic, n) }
	return r != nil || !slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), mayLead)
}

// isOffline reports whether a broker has given up its replica of a partition, as after a full disk.
func (ns *nodeSet) isOffline(broker int32, topic string, partition int32) bool {
	n := ns.broker(broker)
	if n == nil {
		return false
	}
	id, _ := findIn(ns.image(), topic, partition)
	r := n.replica(id)
	return r != nil && r.State().Offline
}

// healthy returns the condition of one WaitHealthy.
func (ns *nodeSet) healthy() func() bool {
	working := ns.everyPartition(func(topic string, n int32, p *election.Partition) bool {
		if slices.ContainsFunc(p.Replicas, func(id int32) bool { return !slices.Contains(p.ISR, id) && ns.isUp(id) }) {
			return false
		}
		leader, _ := ns.leading(topic, n)
		return leader != nil && leader.coordinates(topic, n)
	})
	isUp := func(n *Node) bool { return ns.isUp(n.ID()) }
	return func() bool {
		return ns.activeController() != nil && slices.ContainsFunc(ns.brokers(), isUp) && ns.allJoined() && working()
	}
}

// everyPartition returns the condition that ok is true for all partitions. It remembers those
// that failed, and looks at the others again only when these have passed.
func (ns *nodeSet) everyPartition(ok func(topic string, n int32, p *election.Partition) bool) func() bool {
	type partition struct {
		topic string
		n     int32
	}
	var failed []partition
	return func() bool {
		for ; len(failed) > 0; failed = failed[1:] {
			f := failed[0]
			if p := ns.partition(f.topic, f.n); p != nil && !ok(f.topic, f.n, p) {
				return false
			}
		}
		image := ns.image()
		if image == nil {
			return false
		}
		for topic := range image.Topics.All() {
			for n, p := range topic.Partitions {
				if !ok(topic.Name, int32(n), p) {
					failed = append(failed, partition{topic.Name, int32(n)})
				}
			}
		}
		return len(failed) == 0
	}
}
