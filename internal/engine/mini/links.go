package mini

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/cluster"
)

// Split implements [cluster.Cluster].
func (c *Cluster) Split(nodes ...cluster.Node) error {
	if err := c.ours(nodes...); err != nil {
		return err
	}
	var side, others []fabric.Node
	for _, n := range c.nodes.names() {
		if slices.ContainsFunc(nodes, func(s cluster.Node) bool { return nameOf(s) == n }) {
			side = append(side, n)
		} else {
			others = append(others, n)
		}
	}
	if len(side) == 0 || len(others) == 0 {
		return fmt.Errorf("%w: Split: name some of the nodes, not %d of %d", cluster.ErrArgument, len(side), len(side)+len(others))
	}
	c.beforeFault()
	c.stage.NoteSplit(nodes)
	c.nodes.fabric.Split(side, others)
	return nil
}

// Cut implements [cluster.Cluster].
func (c *Cluster) Cut(from, to cluster.Node) error {
	if err := c.link("Cut", from, to); err != nil {
		return err
	}
	c.beforeFault()
	c.stage.NoteCut(from, to)
	c.nodes.fabric.Cut(nameOf(from), nameOf(to))
	return nil
}

// Delay implements [cluster.Cluster].
func (c *Cluster) Delay(from, to cluster.Node, d, jitter time.Duration) error {
	if err := c.link("Delay", from, to); err != nil {
		return err
	}
	if d < 0 || jitter < 0 {
		return fmt.Errorf("%w: Delay: %v and %v must not be negative", cluster.ErrArgument, d, jitter)
	}
	c.beforeFault()
	c.stage.NoteDelay(from, to, d)
	c.nodes.fabric.Delay(nameOf(from), nameOf(to), d, jitter)
	return nil
}

// Lose implements [cluster.Cluster].
func (c *Cluster) Lose(from, to cluster.Node, share float64) error {
	if err := c.link("Lose", from, to); err != nil {
		return err
	}
	if !(share >= 0 && share <= 1) { // also NaN
		return fmt.Errorf("%w: Lose: the share must be between 0 and 1, not %v", cluster.ErrArgument, share)
	}
	c.beforeFault()
	c.stage.NoteLose(from, to, share)
	c.nodes.fabric.Lose(nameOf(from), nameOf(to), share)
	return nil
}

// Heal implements [cluster.Cluster].
func (c *Cluster) Heal() error {
	if c.isClosed() {
		return cluster.ErrClosed
	}
	c.stage.NoteHeal()
	c.nodes.fabric.Heal()
	return nil
}

// link checks that there is a link between two nodes.
func (c *Cluster) link(verb string, from, to cluster.Node) error {
	if err := c.ours(from, to); err != nil {
		return err
	}
	if from == to {
		return fmt.Errorf("%w: %s: %v has no link to itself", cluster.ErrArgument, verb, from)
	}
	return nil
}

// ours checks that these are nodes of this cluster.
func (c *Cluster) ours(nodes ...cluster.Node) error {
	if c.isClosed() {
		return cluster.ErrClosed
	}
	for _, n := range nodes {
		own, is := n.(*Node)
		switch {
		case n == nil:
			return fmt.Errorf("%w: the node is nil", cluster.ErrUnknownNode)
		case !is || own.cluster.clusterParts != c.clusterParts:
			return fmt.Errorf("%w: %v belongs to another cluster", cluster.ErrUnknownNode, n)
		}
	}
	return nil
}

// nameOf returns the name in the fabric of a node that [Cluster.ours] has accepted.
func nameOf(n cluster.Node) fabric.Node { return n.(*Node).name }
