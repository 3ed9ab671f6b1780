package mini

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// Backstage is for minikafka's own packages.
func (c *Cluster) Backstage() *engine.Stage { return c.stage }

var _ cluster.Node = (*Node)(nil)

// ownEngine implements [engine.Engine], here and in read.go. It is a type of its own so that these methods are not public.
type ownEngine struct{ cluster *Cluster }

func (ownEngine) Capabilities() engine.Capability {
	return engine.ControlNodes | engine.BreakDisks | engine.RemoveBrokers | engine.CauseChaos | engine.SeeInside |
		engine.FenceLate
}

func (e ownEngine) CheckBroker(id int32) error {
	_, err := e.cluster.Broker(id)
	return err
}

func (e ownEngine) Ask(ctx context.Context, broker int32, q kmsg.Request) (kmsg.Response, error) {
	return e.cluster.Ask(ctx, broker, q)
}

func (e ownEngine) TopicNames(context.Context) ([]string, error) {
	if e.cluster.isClosed() {
		return nil, cluster.ErrClosed
	}
	return e.cluster.Topics(), nil
}

func (e ownEngine) TopicConfigs(topic string) (map[string]string, error) {
	return e.cluster.TopicConfigs(topic)
}

func (e ownEngine) Expect(x auditor.Expectation) error { return e.cluster.Expect(x) }

func (e ownEngine) AuditLogs(expected ...auditor.Expectation) *audit.Report {
	c := e.cluster
	if c.closing.Load() {
		<-c.ended
		return c.audited
	}
	return c.audit(true, expected...)
}

func (e ownEngine) Changes() []<-chan struct{} {
	c := e.cluster
	sources := []<-chan struct{}{c.nodes.fabric.Changed()}
	for _, life := range c.nodes.runningBrokers {
		sources = append(sources, life.Changed(), life.Replicas.Changed())
		sources = append(sources, life.CoordinatorsChanged()...)
		if ready := life.Ready(); !notify.Closed(ready) {
			sources = append(sources, ready)
		}
	}
	for _, n := range c.nodes.controllers {
		if life := n.controlling(); life != nil {
			sources = append(sources, life.Changed())
		}
	}
	return sources
}

func (e ownEngine) Describe(context.Context) string { return e.cluster.statusNow().Brief() }

func (e ownEngine) Coordinators(_ context.Context, topic string) ([]int32, error) {
	return e.cluster.coordinators.all(topic)
}

func (e ownEngine) GroupStatus(ctx context.Context, id string) lag.Status {
	co := e.cluster.coordinators
	g := co.group(ctx, id)
	if g.Coordinator < 0 {
		return lag.Status{NoCoordinator: co.whyNone(id)}
	}
	clients := lists.Map(g.Members, func(m cluster.GroupMember) string { return m.ClientID })
	offsets := lists.Map(g.Offsets, func(o cluster.GroupOffset) lag.Partition {
		return lag.Partition{Topic: o.Topic, Number: o.Partition, Committed: o.Offset}
	})
	return lag.Status{
		Coordinator: g.Coordinator, Type: g.Type, ProtocolType: g.ProtocolType, State: g.State,
		Clients: clients, Offsets: offsets,
	}
}

func (e ownEngine) NodeStatus() any { return e.cluster.NodeStatus() }

func (e ownEngine) Peek(broker int32, topic string, partition int32) *log.Partition {
	n := e.cluster.nodes.broker(broker)
	if n == nil || n.disk.now() != (cluster.Disk{}) {
		return nil
	}
	r, err := n.needReplica(topic, partition)
	if err != nil {
		return nil
	}
	return r.Log()
}

func (e ownEngine) Stall(topic string, partition int32) (release func(), err error) {
	id, err := e.cluster.partitionID(topic, partition)
	if err != nil {
		return nil, err
	}
	return e.cluster.holds.shared.Stall(id), nil
}

func (e ownEngine) DelayFencing(broker int32) (release func()) {
	crashes := &e.cluster.nodes.fabric.Unnoticed
	crashes.Add(broker)
	return func() { crashes.Remove(broker) }
}

func (e ownEngine) Reassign(topic string, partition int32, replicas []int32) error {
	place := election.PartitionRef{Topic: topic, Partition: partition}
	return e.move(election.Reassignment{PartitionRef: place, Replicas: replicas})
}

func (e ownEngine) move(move election.Reassignment) error {
	c := e.cluster
	ctx, cancel := c.deadline()
	defer cancel()
	answer, err := c.do(ctx, &election.AlterReassignments{Partitions: []election.Reassignment{move}, AllowReplicationFactorChange: true})
	if err != nil {
		return err
	}
	return answer.([]election.ElectResult)[0].Err
}

func (e ownEngine) NewEpoch(topic string, partition int32) error {
	c := e.cluster
	p, err := c.Partition(topic, partition)
	if err != nil {
		return err
	}
	place := election.PartitionRef{Topic: topic, Partition: partition}
	if err := e.move(election.Reassignment{PartitionRef: place, Replicas: p.Replicas, NewEpoch: true}); err != nil {
		return err
	}
	if err := e.Propagate(); err != nil {
		return err
	}
	_, err = c.WaitLeader(topic, partition)
	return err
}

func (e ownEngine) Propagate() error {
	c := e.cluster
	var image *election.Image
	return c.await("all brokers to have the metadata", func() bool {
		image = cmp.Or(image, c.nodes.image())
		return image != nil && c.nodes.seen(image.Index)
	})
}
