package minikafka

import (
	"time"

	"github.com/minikafka/minikafka/internal/lists"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// Split cuts these nodes off from all others. Clients still reach every broker.
// [Cluster.Heal] ends it.
func (c *Cluster) Split(nodes ...*Node) {
	c.t.Helper()
	check(c.t, c.cluster.Split(lists.Map(nodes, (*Node).inner)...))
}

// Cut stops messages from one node to another, in this direction only.
func (c *Cluster) Cut(from, to *Node) {
	c.t.Helper()
	check(c.t, c.cluster.Cut(from.inner(), to.inner()))
}

// Delay makes messages from one node to another take d longer, plus a random time
// of up to jitter.
func (c *Cluster) Delay(from, to *Node, d, jitter time.Duration) {
	c.t.Helper()
	check(c.t, c.cluster.Delay(from.inner(), to.inner(), d, jitter))
}

// Lose drops a share of the packets from one node to another, from 0 to 1. TCP
// sends them again, so this shows as delay and, rarely, as a broken connection.
func (c *Cluster) Lose(from, to *Node, share float64) {
	c.t.Helper()
	check(c.t, c.cluster.Lose(from.inner(), to.inner(), share))
}

// Heal restores all links: it ends what Split, Cut, Delay and Lose began.
func (c *Cluster) Heal() { c.t.Helper(); check(c.t, c.cluster.Heal()) }

// inner is nil for a nil node, which the cluster refuses.
func (n *Node) inner() engine.Node {
	if n == nil {
		return nil
	}
	return n.node
}

// HoldReplication stops the followers of a partition from copying until release is
// called.
func (c *Cluster) HoldReplication(topic string, partition int32) (release func()) {
	c.t.Helper()
	release, err := c.cluster.HoldReplication(topic, partition)
	return must(c.t, release, err)
}

// Fault makes requests of clients fail, or slow, or lose their answers.
func (c *Cluster) Fault(all ...faults.Fault) *FaultHandle {
	c.t.Helper()
	h, err := c.cluster.Fault(all...)
	check(c.t, err)
	return &FaultHandle{t: c.t, handle: h}
}

// WaitRequest waits for the next request to which the fault would apply, such as
// faults.Fault{APIs: []string{"Produce"}}. Nothing happens to the request.
func (c *Cluster) WaitRequest(which faults.Fault) {
	c.t.Helper()
	check(c.t, c.cluster.WaitRequest(which))
}

// FaultHandle is what [Cluster.Fault] or [Proxy.Fault] has set.
type FaultHandle struct {
	t      TB
	handle engine.FaultHandle
}

// Hits is the number of requests that it applied to.
func (f *FaultHandle) Hits() int { return f.handle.Hits() }

// Wait waits until it has applied to n requests.
func (f *FaultHandle) Wait(n int) { f.t.Helper(); check(f.t, f.handle.Wait(n)) }

// Remove ends the fault, and the delays that it caused.
func (f *FaultHandle) Remove() { f.handle.Remove() }

// Chaos causes faults at random in the background while the test continues. The
// same seed causes the same faults; the test's log shows them. wait waits until the
// chaos is over, everything it broke is repaired, and the cluster is healthy.
func (c *Cluster) Chaos(seed uint64, o cluster.ChaosOptions) (wait func()) {
	c.t.Helper()
	run, err := c.cluster.Chaos(seed, o)
	check(c.t, err)
	c.t.Logf("%v", run)
	return func() { c.t.Helper(); check(c.t, run.Wait()) }
}
