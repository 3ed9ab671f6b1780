package mini

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/cluster"
)

// nodeSet is the nodes of a cluster, and the links between them. Its methods only look at the nodes: this file
// at their states, nodes_metadata.go at their metadata, and nodes_conditions.go for the waits. They never wait, and
// can be used from any goroutine.
type nodeSet struct {
	fabric      *fabric.Fabric
	controllers []*Node // does not change after the start
	// members are the brokers. The slice is replaced when one is added or removed.
	members atomic.Pointer[[]*Node]
	// lastImage is the metadata when a node last ended, for the time when all are down.
	lastImage atomic.Pointer[election.Image]
	// lastElected is nil until all elections were over for the first time.
	lastElected atomic.Pointer[electedState]
}

// brokers returns all brokers, running or not. The caller must not change the slice.
func (ns *nodeSet) brokers() []*Node { return slices.Clip(*ns.members.Load()) }

// runningBrokers iterates over the brokers that are running or paused, with their lives.
func (ns *nodeSet) runningBrokers(yield func(*Node, *liveBroker) bool) {
	for _, n := range ns.brokers() {
		if life := n.running(); life != nil && !yield(n, life) {
			return
		}
	}
}

// broker finds a broker by its id, or returns nil.
func (ns *nodeSet) broker(id int32) *Node {
	for _, n := range ns.brokers() {
		if n.ID() == id {
			return n
		}
	}
	return nil
}

func (ns *nodeSet) isUp(broker int32) bool {
	n := ns.broker(broker)
	return n != nil && n.up()
}

// names returns the names that all nodes have in the fabric.
func (ns *nodeSet) names() []fabric.Node {
	return lists.Map(append(ns.brokers(), ns.controllers...), func(n *Node) fabric.Node { return n.name })
}

// activeController is the active controller, or nil. While a replaced one has not noticed
// yet, it is the one with the newer metadata. A paused one counts as long as the
// others are too few to replace it.
func (ns *nodeSet) activeController() *Node {
	var best *Node
	var term uint64
	quorum := ns.quorum()
	for _, n := range ns.controllers {
		life := n.controlling()
		replaceable := quorum && n.isPaused()
		if life == nil || !life.Active() || replaceable {
			continue
		}
		var t uint64
		if image := life.Image(); image != nil {
			t = image.Term
		}
		if best == nil || t > term {
			best = n
			term = t
		}
	}
	return best
}

// quorum reports whether a majority of the controllers is up and can exchange
// messages.
func (ns *nodeSet) quorum() bool { return slices.ContainsFunc(ns.controllers, ns.hasMajority) }

func (ns *nodeSet) hasMajority(a *Node) bool {
	n := 0
	for _, b := range ns.controllers {
		if a.up() && b.up() && (a == b || ns.linked(a.name, b.name)) {
			n++
		}
	}
	return 2*n > len(ns.controllers)
}

// isElectable reports whether a broker is up, and can reach a controller that is active or can become so.
func (ns *nodeSet) isElectable(broker int32) bool {
	canElect := func(n *Node) bool { return ns.linked(fabric.Broker(broker), n.name) && ns.hasMajority(n) }
	return ns.isUp(broker) && slices.ContainsFunc(ns.controllers, canElect)
}

// reachesController reports whether there is an active controller with which the
// node can exchange messages.
func (ns *nodeSet) reachesController(n fabric.Node) bool {
	active := ns.activeController()
	return active != nil && ns.linked(n, active.name)
}

// isCutOff reports whether a controller is active, and a broker cannot reach it.
func (ns *nodeSet) isCutOff(broker int32) bool {
	active := ns.activeController()
	return active != nil && !ns.linked(fabric.Broker(broker), active.name)
}

// linked reports whether messages pass between two nodes in both directions.
func (ns *nodeSet) linked(a, b fabric.Node) bool {
	return ns.fabric.Reachable(a, b) && ns.fabric.Reachable(b, a)
}

// cuts are the links that are cut between nodes that are running.
func (ns *nodeSet) cuts() []cluster.CutLink {
	var running []fabric.Node
	for _, n := range append(ns.brokers(), ns.controllers...) {
		if n.running() != nil || n.controlling() != nil {
			running = append(running, n.name)
		}
	}
	var cut []cluster.CutLink
	for _, from := range running {
		for _, to := range running {
			if from != to && ns.fabric.IsCut(from, to) {
				cut = append(cut, cluster.CutLink{From: from.String(), To: to.String()})
			}
		}
	}
	return cut
}

// slow are the links that delay or lose messages, sorted.
func (ns *nodeSet) slow() []cluster.SlowLink {
	links := ns.fabric.Slow()
	slices.SortFunc(links, func(a, b fabric.SlowLink) int {
		return cmp.Or(cmp.Compare(a.From.String(), b.From.String()), cmp.Compare(a.To.String(), b.To.String()))
	})
	out := make([]cluster.SlowLink, len(links))
	for i, l := range links {
		out[i] = cluster.SlowLink{From: l.From.String(), To: l.To.String(), Delay: l.Delay, Jitter: l.Jitter, Loss: l.Loss}
	}
	return out
}
