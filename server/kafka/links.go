package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
	"github.com/minikafka/minikafka/server/kafka/processes"
)

// This file breaks and repairs links between processes.

// Split implements [engine.Links].
func (c *Cluster) Split(nodes ...engine.Node) error {
	inside := map[int32]bool{}
	for _, n := range nodes {
		own, err := c.own(n)
		if err != nil {
			return err
		}
		inside[own.process()] = true
	}
	c.Backstage().NoteSplit(nodes)
	for _, a := range c.all() {
		for _, b := range c.all() {
			if inside[a] && !inside[b] {
				if err := c.cut(a, b); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// all are the ids of all processes.
func (c *Cluster) all() (ids []int32) {
	for _, n := range append(c.Brokers(), c.Controllers()...) {
		ids = append(ids, n.(*Node).process())
	}
	return ids
}

// own checks a node that a user has given.
func (c *Cluster) own(n engine.Node) (*Node, error) {
	own, _ := n.(*Node)
	switch {
	case c.processes == nil:
		return nil, errElsewhere
	case own == nil || own.cluster != c:
		return nil, fmt.Errorf("%w: %v is not a node of this cluster", cluster.ErrUnknownNode, n)
	}
	return own, nil
}

// Cut implements [engine.Links]. TCP needs both directions, so nothing reaches the first node either.
func (c *Cluster) Cut(from, to engine.Node) error {
	return c.link(from, to, func(a, b int32) error {
		c.Backstage().NoteCut(from, to)
		return c.cut(a, b)
	})
}

// cut cuts the links between two processes.
func (c *Cluster) cut(a, b int32) error {
	for _, l := range []processes.Link{{From: a, To: b}, {From: b, To: a}} {
		if err := c.change(l, func(q *processes.Quality) { q.Cut = true }); err != nil {
			return err
		}
	}
	return nil
}

// Delay implements [engine.Links].
func (c *Cluster) Delay(from, to engine.Node, d, jitter time.Duration) error {
	return c.link(from, to, func(a, b int32) error {
		c.Backstage().NoteDelay(from, to, d)
		return c.change(processes.Link{From: a, To: b}, func(q *processes.Quality) { q.Delay, q.Jitter = d, jitter })
	})
}

// Lose implements [engine.Links].
func (c *Cluster) Lose(from, to engine.Node, share float64) error {
	if share < 0 || share > 1 {
		return fmt.Errorf("%w: a share of %v: it must be from 0 to 1", cluster.ErrArgument, share)
	}
	return c.link(from, to, func(a, b int32) error {
		c.Backstage().NoteLose(from, to, share)
		return c.change(processes.Link{From: a, To: b}, func(q *processes.Quality) { q.Loss = share })
	})
}

func (c *Cluster) link(from, to engine.Node, do func(a, b int32) error) error {
	a, err := c.own(from)
	if err != nil {
		return err
	}
	b, err := c.own(to)
	if err != nil {
		return err
	}
	return do(a.process(), b.process())
}

// change changes a link.
func (c *Cluster) change(l processes.Link, how func(*processes.Quality)) error {
	c.linking.Lock()
	defer c.linking.Unlock()
	q := c.processes.Links()[l]
	how(&q)
	return c.processes.Set(l, q)
}

// Heal implements [engine.Links]. What HoldReplication holds stays held.
func (c *Cluster) Heal() error {
	if c.processes == nil {
		return errElsewhere
	}
	c.Backstage().NoteHeal()
	for l := range c.processes.Links() {
		if err := c.change(l, func(q *processes.Quality) { *q = processes.Quality{Held: q.Held} }); err != nil {
			return err
		}
	}
	return nil
}

// hold is what HoldReplication has stopped.
type hold struct {
	topic     string
	partition int32
	links     []processes.Link
}

// HoldReplication implements [engine.Links]. Other partitions that have replicas on the same two
// brokers are held too.
func (c *Cluster) HoldReplication(topic string, partition int32) (release func(), err error) {
	if c.processes == nil {
		return nil, errElsewhere
	}
	p, err := c.Partition(topic, partition)
	if err != nil {
		return nil, err
	}
	h := &hold{topic: topic, partition: partition}
	for _, from := range p.Replicas {
		for _, to := range p.Replicas {
			if from != to {
				h.links = append(h.links, processes.Link{From: from, To: to})
			}
		}
	}
	c.mu.Lock()
	c.holds[h] = struct{}{}
	c.mu.Unlock()
	for _, l := range h.links {
		if err := c.change(l, func(q *processes.Quality) { q.Held = true }); err != nil {
			return nil, err
		}
	}
	return c.Backstage().NoteHold(topic, partition, func() { c.release(h) }), nil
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
		_ = c.change(l, func(q *processes.Quality) { q.Held = held[l] }) // the link exists
	}
}

// informed are the running brokers that a controller can reach.
func (c *Cluster) informed() []int32 {
	cut := map[processes.Link]processes.Quality{}
	if c.processes != nil {
		cut = c.processes.Links()
	}
	return slices.DeleteFunc(c.running(), func(id int32) bool {
		return len(c.controllers) > 0 && !slices.ContainsFunc(c.controllers, func(controller int32) bool {
			return !cut[processes.Link{From: id, To: firstController + controller}].Cut
		})
	})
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
		from, to := c.named(l.From), c.named(l.To)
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
