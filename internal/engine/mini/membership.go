package mini

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// AddBroker implements [cluster.Cluster].
func (c *Cluster) AddBroker() (cluster.Node, error) { return c.AddBrokerAt(-1, "") }

// AddBrokerAt is AddBroker with an id, unless that is negative, and with the host:port
// of the first listener, unless that is "".
func (c *Cluster) AddBrokerAt(id int32, listen string) (cluster.Node, error) {
	c.membership.Acquire()
	defer c.membership.Release()
	if c.nodes.broker(id) != nil {
		return nil, fmt.Errorf("%w: duplicate broker id %d", cluster.ErrArgument, id)
	}
	brokers := c.nodes.brokers()
	if len(brokers) >= limits.Brokers {
		return nil, fmt.Errorf("%w: a cluster has at most %d brokers", cluster.ErrArgument, limits.Brokers)
	}
	config := c.layout.after(lists.Map(brokers, (*Node).currentConfig))
	config.ID = max(config.ID, slices.Max(nodeIDs(brokers))+1)
	config.Rack = c.layout.brokers[len(brokers)%len(c.layout.brokers)].Rack
	if id >= 0 {
		config.ID = id
	}
	if listen != "" {
		config.Listeners[0].Listen = listen
		config.Listeners[0].Advertise = ""
	}
	n := c.newBroker(config)
	c.nodes.members.Store(new(append(slices.Clone(brokers), n)))
	if err := n.Restart(); err != nil {
		ctx, cancel := c.deadline()
		defer cancel()
		err = errors.Join(err, n.finally(ctx, cluster.Crashed)) // it may run, though it has not joined
		c.nodes.members.Store(&brokers)
		return nil, err
	}
	return c.inView(n), nil
}

// after returns the config of an added broker, with the first ports after those of the last one
// that no broker has, and with the last one's release.
func (l *layout) after(brokers []broker.Config) broker.Config {
	used := map[string]bool{}
	for _, b := range brokers {
		for _, x := range b.Listeners {
			used[x.Listen] = laterPort(x.Listen, 1) != x.Listen // unless any port will do
		}
	}
	last := brokers[len(brokers)-1].Listeners
	step := 1
	for slices.ContainsFunc(last, func(x broker.Listener) bool { return used[laterPort(x.Listen, step)] }) {
		step++
	}
	config := l.added
	config.Release = brokers[len(brokers)-1].Release
	for _, x := range last {
		config.Listeners = append(config.Listeners, broker.Listener{
			Name: x.Name, Protocol: x.Protocol, Listen: laterPort(x.Listen, step), Advertise: laterPort(x.Advertise, step),
		})
	}
	return config
}

// laterPort leaves "" and port 0 as they are.
func laterPort(address string, step int) string {
	host, port, err := hostPort(address)
	if err != nil || port == 0 {
		return address
	}
	return net.JoinHostPort(host, strconv.Itoa(port+step))
}

// RemoveBroker implements [cluster.Cluster].
func (c *Cluster) RemoveBroker(id int32) error {
	c.membership.Acquire()
	defer c.membership.Release()
	n, err := c.needBroker(id)
	if err != nil {
		return err
	}
	brokers := c.nodes.brokers()
	rest := slices.DeleteFunc(slices.Clone(brokers), func(other *Node) bool { return other == n })
	if len(rest) == 0 {
		return fmt.Errorf("%w: %v is the only one", cluster.ErrArgument, n)
	}
	c.beforeFault()
	ctx, cancel := c.deadline()
	defer cancel()
	if err := c.evacuate(ctx, n); err != nil {
		return err
	}
	if err := n.finally(ctx, cluster.ShutDown); err != nil {
		return c.withSlowDisks(err)
	}
	c.nodes.members.Store(&rest)
	if err := c.unregister(ctx, n); err != nil {
		c.nodes.members.Store(&brokers)
		return c.withSlowDisks(err)
	}
	// A broker that has not heard of it would still count the removed one for a new topic.
	return c.stage.Propagate()
}

// unregister removes a broker that has ended from the metadata.
func (c *Cluster) unregister(ctx context.Context, n *Node) error {
	_, err := c.do(ctx, &election.UnregisterBroker{Broker: n.ID()})
	if err != nil && !errors.Is(err, election.ErrBrokerNotRegistered) {
		return fmt.Errorf("minikafka: unregister %v: %w", n, err)
	}
	return c.evacuate(ctx, n) // Until now, new topics could get replicas on the broker.
}

// evacuate moves all replicas away from a broker.
func (c *Cluster) evacuate(ctx context.Context, n *Node) error {
	for {
		var m *election.Image
		if err := c.stage.Await(ctx, "metadata", func() bool { m = c.nodes.image(); return m != nil }); err != nil {
			return err
		}
		moves := moves(m, n.ID())
		if len(moves) == 0 {
			return nil
		}
		answer, err := c.do(ctx, &election.AlterReassignments{Partitions: moves, AllowReplicationFactorChange: true})
		if err != nil {
			return fmt.Errorf("minikafka: move the replicas of %v: %w", n, err)
		}
		for _, r := range answer.([]election.ElectResult) {
			deleted := errors.Is(r.Err, election.ErrUnknownTopicOrPartition)
			if r.Err != nil && !deleted {
				return fmt.Errorf("minikafka: move %s/%d away from %v: %w", r.Topic, r.Partition, n, r.Err)
			}
		}
		err = c.stage.Await(ctx, fmt.Sprintf("the replicas of %v on other brokers", n), func() bool {
			m := c.nodes.image()
			return m != nil && !slices.ContainsFunc(moves, func(r election.Reassignment) bool {
				// If the topic was created again, or the move was cancelled, the next round moves the replica.
				_, p := findIn(m, r.Topic, r.Partition)
				return p != nil && slices.Contains(p.Removing, n.ID())
			})
		})
		if err != nil {
			return err
		}
	}
}

// moves puts the live broker with the fewest replicas in the place of another one.
func moves(m *election.Image, from int32) (all []election.Reassignment) {
	replicas := map[int32]int{}
	for id, b := range m.Brokers {
		if id != from && b.Alive() {
			replicas[id] = 0
		}
	}
	for t := range m.Topics.All() {
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				if _, alive := replicas[id]; alive {
					replicas[id]++
				}
			}
		}
	}
	for _, name := range m.Topics.Names() {
		for i, p := range m.Topics.Get(name).Partitions {
			if !slices.Contains(p.Replicas, from) {
				continue
			}
			target := replacing(p, from, replicas)
			all = append(all, election.Reassignment{PartitionRef: election.PartitionRef{Topic: name, Partition: int32(i)}, Replicas: target})
		}
	}
	return all
}

// replacing returns the replicas that a partition is to have without a broker. If it is being reassigned, they follow
// from the target of that reassignment. replicas counts those of each live broker, and is updated.
func replacing(p *election.Partition, from int32, replicas map[int32]int) []int32 {
	target := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.Removing, id) })
	at := slices.Index(target, from)
	if at < 0 {
		return target
	}
	free := slices.DeleteFunc(slices.Sorted(maps.Keys(replicas)), func(id int32) bool { return slices.Contains(target, id) })
	if len(free) == 0 {
		return slices.Delete(target, at, at+1)
	}
	target[at] = slices.MinFunc(free, func(a, b int32) int { return replicas[a] - replicas[b] })
	replicas[target[at]]++
	return target
}
