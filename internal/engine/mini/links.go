package mini

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/cluster"
)

// Split cuts these nodes off from all others, in both directions. Clients still
// reach every broker. Messages wait at the cut until [Cluster.Heal].
func (c *Cluster) Split(nodes ...*Node) error {
	if err := c.ours(nodes...); err != nil {
		return err
	}
	var side, others []fabric.Node
	for _, n := range c.nodes.names() {
		if slices.ContainsFunc(nodes, func(s *Node) bool { return s.name == n }) {
			side = append(side, n)
		} else {
			others = append(others, n)
		}
	}
	if len(side) == 0 || len(others) == 0 {
		return fmt.Errorf("%w: Split: name some of the nodes, not %d of %d", cluster.ErrArgument, len(side), len(side)+len(others))
	}
	c.stage.NoteSplit(nodes)
	c.nodes.fabric.Split(side, others)
	return nil
}

// Cut stops messages from one node to the other, in this direction only, and so
// also the answers to messages in the other direction.
func (c *Cluster) Cut(from, to *Node) error {
	if err := c.link("Cut", from, to); err != nil {
		return err
	}
	c.stage.NoteCut(from, to)
	c.nodes.fabric.Cut(from.name, to.name)
	return nil
}

// Delay makes messages from one node to the other take d longer, plus a random
// time of up to jitter, which follows from Options.Seed. It lasts until the next
// Delay of this link (0 and 0 end it) or [Cluster.Heal].
func (c *Cluster) Delay(from, to *Node, d, jitter time.Duration) error {
	if err := c.link("Delay", from, to); err != nil {
		return err
	}
	if d < 0 || jitter < 0 {
		return fmt.Errorf("%w: Delay: %v and %v must not be negative", cluster.ErrArgument, d, jitter)
	}
	c.stage.NoteDelay(from, to, d)
	c.nodes.fabric.Delay(from.name, to.name, d, jitter)
	return nil
}

// Lose drops a share (0 to 1) of the packets from one node to the other; which
// ones follows from Options.Seed. TCP sends lost packets again, so loss shows as
// delay, 200 ms at first and then twice as long each time, and after the seventh
// loss in a row as a broken connection. It lasts until the next Lose of this link
// (0 ends it) or [Cluster.Heal].
func (c *Cluster) Lose(from, to *Node, share float64) error {
	if err := c.link("Lose", from, to); err != nil {
		return err
	}
	if !(share >= 0 && share <= 1) { // also NaN
		return fmt.Errorf("%w: Lose: the share must be between 0 and 1, not %v", cluster.ErrArgument, share)
	}
	c.stage.NoteLose(from, to, share)
	c.nodes.fabric.Lose(from.name, to.name, share)
	return nil
}

// Heal restores all links: it ends splits, cuts, delays and losses. Messages that
// wait at a link arrive.
func (c *Cluster) Heal() error {
	if c.isClosed() {
		return cluster.ErrClosed
	}
	c.stage.NoteHeal()
	c.nodes.fabric.Heal()
	return nil
}

// link checks that there is a link between two nodes.
func (c *Cluster) link(verb string, from, to *Node) error {
	if err := c.ours(from, to); err != nil {
		return err
	}
	if from == to {
		return fmt.Errorf("%w: %s: %v has no link to itself", cluster.ErrArgument, verb, from)
	}
	return nil
}

// ours checks that these are nodes of this cluster.
func (c *Cluster) ours(nodes ...*Node) error {
	if c.isClosed() {
		return cluster.ErrClosed
	}
	for _, n := range nodes {
		switch {
		case n == nil:
			return fmt.Errorf("%w: the node is nil", cluster.ErrUnknownNode)
		case n.cluster != c:
			return fmt.Errorf("%w: %v belongs to another cluster", cluster.ErrUnknownNode, n)
		}
	}
	return nil
}
