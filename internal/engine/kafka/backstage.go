package kafka

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// use puts the proxy in front of the cluster.
func (c *Cluster) use(p *proxy.Proxy) {
	c.Proxy = p
	s := p.Backstage()
	s.Patience = c.config.Wait
	s.Engine = kafkaEngine{c}
}

var _ cluster.Node = (*Node)(nil)

// kafkaEngine implements [engine.Engine], here and in read.go. It is a type of its own so that these methods are not public.
type kafkaEngine struct{ cluster *Cluster }

func (e kafkaEngine) Capabilities() engine.Capability {
	if e.cluster.processes == nil {
		return 0
	}
	if e.cluster.fencesLate {
		return engine.ControlNodes | engine.FenceLate
	}
	return engine.ControlNodes
}

func (e kafkaEngine) CheckBroker(id int32) error {
	_, err := e.cluster.Broker(id)
	return err
}

func (e kafkaEngine) Describe(ctx context.Context) string { return e.cluster.status(ctx).String() }

func (e kafkaEngine) GroupStatus(ctx context.Context, id string) lag.Status {
	broker, err := e.cluster.coordinator(ctx, ofGroups, id)
	if err != nil {
		return lag.Status{NoCoordinator: "FindCoordinator has failed: " + escape.Name(err.Error())}
	}
	g := mini.DescribeGroup(ctx, e.cluster.asker(broker), broker, id)
	clients := lists.Map(g.Members, func(m cluster.GroupMember) string { return m.ClientID })
	offsets := lists.Map(g.Offsets, func(o cluster.GroupOffset) lag.Partition {
		return lag.Partition{Topic: o.Topic, Number: o.Partition, Committed: o.Offset}
	})
	return lag.Status{
		Coordinator: broker, Type: g.Type, ProtocolType: g.ProtocolType, State: g.State,
		Clients: clients, Offsets: offsets,
	}
}

func (e kafkaEngine) Ask(ctx context.Context, broker int32, q kmsg.Request) (kmsg.Response, error) {
	return e.cluster.Ask(ctx, broker, q)
}

func (e kafkaEngine) TopicConfigs(topic string) (map[string]string, error) {
	return e.cluster.TopicConfigs(topic)
}

func (e kafkaEngine) Expect(x auditor.Expectation) error { return e.cluster.Expect(x) }

func (e kafkaEngine) AuditLogs(expected ...auditor.Expectation) *audit.Report {
	if notify.Closed(e.cluster.closed) {
		return e.cluster.audited
	}
	return e.cluster.audit(expected...)
}

func (e kafkaEngine) Stall(topic string, partition int32) (release func(), err error) {
	return e.cluster.HoldReplication(topic, partition)
}

func (kafkaEngine) DelayFencing(int32) (release func()) { return func() {} }

func (e kafkaEngine) Reassign(topic string, partition int32, replicas []int32) error {
	c := e.cluster
	if err := c.electOnlyReplica(topic, partition); err != nil {
		return err
	}
	ctx, cancel := c.deadline()
	defer cancel()
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: partition, Replicas: replicas}},
	}}
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err != nil {
		return err
	}
	r := resp.(*kmsg.AlterPartitionAssignmentsResponse)
	err = kerr.ErrorForCode(r.ErrorCode)
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}

// electOnlyReplica lets the only replica of a partition lead again after its crash. If the partition once had more replicas,
// Kafka can keep those in the ELR. It then waits for them for ever, and fails to reassign the partition. The election is
// unclean by name only: a process that is killed loses nothing that it has written.
func (c *Cluster) electOnlyReplica(topic string, partition int32) error {
	if c.processes == nil {
		return nil // Nothing is known of the disks of other clusters.
	}
	p, err := c.Partition(topic, partition)
	if err != nil || p.Leader >= 0 || len(p.Replicas) > 1 {
		return err
	}
	_, err = c.Elect(topic, partition, true)
	if errors.Is(err, kerr.ElectionNotNeeded) {
		return nil // The metadata was old.
	}
	return err
}

// errOutside is the error of the following methods, which need [engine.SeeInside].
var errOutside = unsupported("a proxy cannot reach into its nodes")

func (kafkaEngine) Changes() []<-chan struct{}               { return nil }
func (kafkaEngine) NodeStatus() any                          { return nil }
func (kafkaEngine) Peek(int32, string, int32) *log.Partition { return nil }
func (kafkaEngine) NewEpoch(string, int32) error             { return errOutside }
func (kafkaEngine) Propagate() error                         { return errOutside }
