package mini

import (
	"context"

	"github.com/minikafka/minikafka/election"
)

// This file keeps the calls that follow a crash from racing with the failover. It waits only for steps that need nothing but
// the processor, and never for a timeout or the end of a fault. Clients never wait for this.

// finishFencing waits until the controller has fenced a broker that has ended and has appointed other leaders, and until
// the other brokers know that.
func (c *Cluster) finishFencing(ctx context.Context, broker int32) {
	if !c.layout.controller.Timing.FenceOnDisconnect {
		return
	}
	// The broker has ended even if a wait fails.
	_ = c.stage.Await(ctx, "the controller to fence a broker", func() bool { return !c.nodes.isFencing(broker) })
	if image := c.nodes.image(); image != nil {
		_ = c.stage.Await(ctx, "the brokers to have the metadata", func() bool { return !c.nodes.isPropagating(image) })
	}
}

// isFencing reports whether a broker that has ended is not fenced yet, and no fault holds the controller back.
func (ns *nodeSet) isFencing(broker int32) bool {
	image := ns.image()
	unfenced := image != nil && image.Brokers[broker] != nil && !image.Brokers[broker].Fenced
	return unfenced && !ns.fabric.Unnoticed.Has(broker) && ns.unimpairedController() != nil
}

// isPropagating reports whether a live broker has yet to get an image, and no fault holds that back.
func (ns *nodeSet) isPropagating(image *election.Image) bool {
	controller := ns.unimpairedController()
	if controller == nil {
		return false
	}
	for n, life := range ns.runningBrokers {
		isHealthy := image.Brokers[n.ID()].Alive() && !ns.fabric.Impaired(n.name, controller.name)
		if own := life.Image(); isHealthy && own != nil && own.Index < image.Index {
			return true
		}
	}
	return false
}

// finishAppointment waits until the leader of a partition knows that it leads.
func (c *Cluster) finishAppointment(p election.PartitionRef) {
	finished := func() bool { return !c.nodes.isAppointing(p) }
	if !finished() {
		_ = c.await("the new leader", finished) // After a timeout, the caller shows what is there.
	}
}

// isAppointing reports whether the leader of a partition has yet to hear of its epoch, and no fault holds that back.
func (ns *nodeSet) isAppointing(ref election.PartitionRef) bool {
	p := ns.partition(ref.Topic, ref.Partition)
	if p == nil {
		return false
	}
	for n, life := range ns.runningBrokers {
		if n.ID() == p.Leader {
			_, known := findIn(life.Image(), ref.Topic, ref.Partition)
			controller := ns.unimpairedController()
			return known != nil && known.LeaderEpoch < p.LeaderEpoch && controller != nil && !ns.fabric.Impaired(n.name, controller.name)
		}
	}
	return false
}

// unimpairedController returns the active controller, or nil if a fault may keep it from deciding at once.
func (ns *nodeSet) unimpairedController() *Node {
	active := ns.activeController()
	if active == nil || !active.up() {
		return nil
	}
	voters := 0
	for _, n := range ns.controllers {
		if !ns.fabric.Impaired(n.name, active.name) {
			voters++
		}
	}
	if 2*voters <= len(ns.controllers) {
		return nil
	}
	return active
}
