package kafka

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file breaks and repairs links between processes.

// Split implements [cluster.Cluster].
func (c *Cluster) Split(nodes ...cluster.Node) error {
	inside := map[int32]bool{}
	for _, n := range nodes {
		own, err := c.own(n)
		if err != nil {
			return err
		}
		inside[own.process()] = true
	}
	c.Stage().NoteSplit(nodes)
	across := slices.DeleteFunc(between(c.all()...), func(l processes.Link) bool { return inside[l.From] == inside[l.To] })
	return c.change(cutLink, across...)
}

// all are the ids of all processes.
func (c *Cluster) all() []int32 {
	return lists.Map(append(c.Brokers(), c.Controllers()...), func(n cluster.Node) int32 { return n.(*Node).process() })
}

// between are the links between processes, in both directions.
func between(ids ...int32) (links []processes.Link) {
	for i, a := range ids {
		for _, b := range ids[:i] {
			links = append(links, processes.Link{From: b, To: a}, processes.Link{From: a, To: b})
		}
	}
	return links
}

// own checks a node that a user has given.
func (c *Cluster) own(n cluster.Node) (*Node, error) {
	own, _ := n.(*Node)
	switch {
	case c.processes == nil:
		return nil, errElsewhere
	case own == nil || own.cluster != c:
		return nil, fmt.Errorf("%w: %v is not a node of this cluster", cluster.ErrUnknownNode, n)
	}
	return own, nil
}

// Cut implements [cluster.Cluster]. TCP needs both directions, so nothing reaches the first node either.
func (c *Cluster) Cut(from, to cluster.Node) error {
	return c.link(from, to, func(a, b int32) error {
		c.Stage().NoteCut(from, to)
		return c.change(cutLink, between(a, b)...)
	})
}

// cutLink is the change that cuts a link.
func cutLink(q *processes.Quality) { q.Cut = true }

// Delay implements [cluster.Cluster].
func (c *Cluster) Delay(from, to cluster.Node, d, jitter time.Duration) error {
	if d < 0 || jitter < 0 {
		return fmt.Errorf("%w: Delay: %v and %v must not be negative", cluster.ErrArgument, d, jitter)
	}
	return c.link(from, to, func(a, b int32) error {
		c.Stage().NoteDelay(from, to, d)
		slow := func(q *processes.Quality) {
			q.Delay = d
			q.Jitter = jitter
		}
		return c.change(slow, processes.Link{From: a, To: b})
	})
}

// Lose implements [cluster.Cluster].
func (c *Cluster) Lose(from, to cluster.Node, share float64) error {
	if !(share >= 0 && share <= 1) { // also NaN
		return fmt.Errorf("%w: a share of %v: it must be from 0 to 1", cluster.ErrArgument, share)
	}
	return c.link(from, to, func(a, b int32) error {
		c.Stage().NoteLose(from, to, share)
		return c.change(func(q *processes.Quality) { q.Loss = share }, processes.Link{From: a, To: b})
	})
}

func (c *Cluster) link(from, to cluster.Node, do func(a, b int32) error) error {
	a, err := c.own(from)
	if err != nil {
		return err
	}
	b, err := c.own(to)
	if err != nil {
		return err
	}
	if a.process() == b.process() {
		return fmt.Errorf("%w: %v has no link to itself", cluster.ErrArgument, from)
	}
	return do(a.process(), b.process())
}

// change changes links.
func (c *Cluster) change(how func(*processes.Quality), links ...processes.Link) error {
	c.linking.Lock()
	defer c.linking.Unlock()
	for _, l := range links {
		q := c.processes.Links()[l]
		how(&q)
		if err := c.processes.Set(l, q); err != nil {
			return err
		}
	}
	return nil
}

// Heal implements [cluster.Cluster]. What HoldReplication holds stays held.
func (c *Cluster) Heal() error {
	if c.processes == nil {
		return errElsewhere
	}
	c.Stage().NoteHeal()
	bad := slices.Collect(maps.Keys(c.processes.Links()))
	return c.change(func(q *processes.Quality) { *q = processes.Quality{Held: q.Held} }, bad...)
}

// hold is what HoldReplication has stopped.
type hold struct {
	topic     string
	partition int32
	links     []processes.Link
}

// HoldReplication implements [cluster.Cluster]. Other partitions that have replicas on the same two
// brokers are held too.
func (c *Cluster) HoldReplication(topic string, partition int32) (release func(), err error) {
	if c.processes == nil {
		return nil, errElsewhere
	}
	p, err := c.Partition(topic, partition)
	if err != nil {
		return nil, err
	}
	h := &hold{topic: topic, partition: partition, links: between(p.Replicas...)}
	c.mu.Lock()
	c.holds[h] = struct{}{}
	c.mu.Unlock()
	if err := c.change(func(q *processes.Quality) { q.Held = true }, h.links...); err != nil {
		return nil, err
	}
	return c.Stage().NoteHold(topic, partition, func() { c.release(h) }), nil
}

func (c *Cluster) release(h *hold) {
	c.mu.Lock()
	delete(c.holds, h)
	held := map[processes.Link]bool{}
	for other := range c.holds {
		for _, l := range other.links {
			held[l] = true
		}
	}
	c.mu.Unlock()
	for _, l := range h.links {
		_ = c.change(func(q *processes.Quality) { q.Held = held[l] }, l) // the link exists
	}
}

// informed are the running brokers that a controller can reach.
func (c *Cluster) informed(ctx context.Context) ([]int32, error) {
	cut := map[processes.Link]processes.Quality{}
	if c.processes != nil {
		cut = c.processes.Links()
	}
	running, err := c.running(ctx)
	return slices.DeleteFunc(running, func(id int32) bool {
		return len(c.controllers) > 0 && !slices.ContainsFunc(c.controllers, func(controller int32) bool {
			return !cut[processes.Link{From: id, To: firstController + controller}].Cut
		})
	}), err
}

func (c *Cluster) isHeld(topic string, partition int32) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for h := range c.holds {
		if h.topic == topic && h.partition == partition {
			return true
		}
	}
	return false
}

// badLinks are the links that are not good, for the status.
func (c *Cluster) badLinks() (cut []cluster.CutLink, slow []cluster.SlowLink) {
	if c.processes == nil {
		return nil, nil
	}
	for l, q := range c.processes.Links() {
		from := c.named(l.From)
		to := c.named(l.To)
		if q.Cut {
			cut = append(cut, cluster.CutLink{From: from, To: to})
		}
		if q.Delay > 0 || q.Jitter > 0 || q.Loss > 0 {
			slow = append(slow, cluster.SlowLink{From: from, To: to, Delay: q.Delay, Jitter: q.Jitter, Loss: q.Loss})
		}
	}
	slices.SortFunc(cut, func(a, b cluster.CutLink) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	slices.SortFunc(slow, func(a, b cluster.SlowLink) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return cut, slow
}

// named is the node that a process is.
func (c *Cluster) named(process int32) string {
	if process >= firstController {
		return c.node(name{controller: true, id: process - firstController}).String()
	}
	return c.node(name{id: process}).String()
}
