package kafka

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// soon is how long a broker may take to describe its state. Paused ones take longer.
const soon = 2 * time.Second

// Status implements [cluster.Cluster].
func (c *Cluster) Status() cluster.Status { return c.status(context.Background()) }

func (c *Cluster) status(ctx context.Context) cluster.Status {
	ctx, cancel := context.WithTimeout(ctx, 2*soon)
	defer cancel()
	s := cluster.Status{Faults: lists.Map(c.Faults(), cluster.FaultHandle.Status)}
	s.Cut, s.Slow = c.badLinks()
	leader, _, err := c.quorum(ctx)
	for _, n := range c.Controllers() {
		active := err == nil && n.ID() == leader
		s.Controllers = append(s.Controllers, cluster.ControllerStatus{ID: n.ID(), State: n.State(), Active: active})
	}
	m, _ := c.Metadata(ctx) // If only some topics have failed, the rest is still known.
	for _, n := range c.Brokers() {
		s.Brokers = append(s.Brokers, brokerStatus(n, m))
	}
	if m == nil {
		return s
	}
	if m.ClusterID != nil {
		s.ClusterID = *m.ClusterID
	}
	s.Partitions = c.partitions(ctx, m)
	return s
}

func brokerStatus(n cluster.Node, m *kmsg.MetadataResponse) cluster.BrokerStatus {
	b := cluster.BrokerStatus{ID: n.ID(), Addr: n.Addr(), State: n.State(), Epoch: -1}
	if m == nil {
		return b
	}
	i := brokerIndex(m, n.ID())
	b.Registered = true
	b.Fenced = i < 0
	if !b.Fenced && m.Brokers[i].Rack != nil {
		b.Rack = *m.Brokers[i].Rack
	}
	return b
}

// brokerIndex is the place of a broker among those that are alive in the metadata, or -1.
func brokerIndex(m *kmsg.MetadataResponse, id int32) int {
	return slices.IndexFunc(m.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id })
}

// Partition implements [cluster.Cluster]. ELRs and the partition epoch are unknown.
func (c *Cluster) Partition(topic string, partition int32) (cluster.PartitionState, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	m, err := c.describedPartition(ctx, topic, partition)
	if err != nil {
		return cluster.PartitionState{}, err
	}
	return c.partitions(ctx, m)[0], nil
}

// PartitionNow implements [engine.Engine].
func (c *Cluster) PartitionNow(topic string, partition int32) (cluster.PartitionState, error) {
	return c.Partition(topic, partition)
}

// describedPartition returns metadata that has only this partition.
func (c *Cluster) describedPartition(ctx context.Context, topic string, partition int32) (*kmsg.MetadataResponse, error) {
	m, err := c.Metadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	m.Topics[0].Partitions = slices.DeleteFunc(m.Topics[0].Partitions, func(p kmsg.MetadataResponseTopicPartition) bool {
		return p.Partition != partition
	})
	if len(m.Topics[0].Partitions) == 0 {
		return nil, fmt.Errorf("%w: %s/%d", cluster.ErrUnknownTopic, topic, partition)
	}
	return m, nil
}

// partitions returns the state of all partitions in the metadata, with the logs of the replicas
// that answer.
func (c *Cluster) partitions(ctx context.Context, m *kmsg.MetadataResponse) []cluster.PartitionState {
	var all []cluster.PartitionState
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			s := cluster.PartitionState{
				Topic: *t.Topic, Partition: p.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: -1,
				Replicas: p.Replicas, ISR: p.ISR, Held: c.isHeld(*t.Topic, p.Partition),
			}
			for _, id := range p.Replicas {
				s.Logs = append(s.Logs, cluster.ReplicaState{Broker: id, Leading: id == p.Leader, LogStart: -1, LogEnd: -1, HighWatermark: -1})
			}
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b cluster.PartitionState) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	var asking sync.WaitGroup
	for _, b := range m.Brokers {
		asking.Go(func() { c.logs(ctx, b.NodeID, all) })
	}
	minISRs := c.minISRs(ctx, m)
	asking.Wait()
	isDown := func(id int32) bool {
		return !slices.ContainsFunc(m.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id })
	}
	for i, s := range all {
		leader := s.Log(s.Leader)
		all[i].HighWatermark = leader.HighWatermark
		all[i].LogStart = leader.LogStart
		all[i].MinISR = min(minISRs[s.Topic], len(s.Replicas))
		engine.Diagnose(&all[i], engine.Outage{Down: lists.Filter(s.Replicas, isDown)})
	}
	return all
}

// minISRs returns the min.insync.replicas of the topics in the metadata, as far as a broker names them in time.
func (c *Cluster) minISRs(ctx context.Context, m *kmsg.MetadataResponse) map[string]int {
	ctx, cancel := context.WithTimeout(ctx, soon)
	defer cancel()
	const name = "min.insync.replicas"
	topics := lists.Map(m.Topics, func(t kmsg.MetadataResponseTopic) string { return *t.Topic })
	configs, _ := c.Configs(ctx, topics, false, name) // The user of a proxy may lack the right.
	all := map[string]int{}
	for topic, values := range configs {
		all[topic], _ = strconv.Atoi(values[name])
	}
	return all
}

// logs asks a broker for the offsets of its replicas.
func (c *Cluster) logs(ctx context.Context, broker int32, all []cluster.PartitionState) {
	ctx, cancel := context.WithTimeout(ctx, soon)
	defer cancel()
	// Any replica tells Kafka's debugging tools its log end, and leaders tell consumers the rest.
	var asking sync.WaitGroup // The retries of one request must not use up the time of the others.
	ask := func(replica int32, timestamp int64, set func(*cluster.ReplicaState, int64)) {
		asking.Go(func() { c.offsets(ctx, broker, all, replica, timestamp, set) })
	}
	ask(fetched.Debugging, fetched.Latest, func(l *cluster.ReplicaState, offset int64) { l.LogEnd = offset })
	ask(fetched.Consumer, fetched.Latest, func(l *cluster.ReplicaState, offset int64) { l.HighWatermark = offset })
	ask(fetched.Consumer, fetched.Earliest, func(l *cluster.ReplicaState, offset int64) { l.LogStart = offset })
	asking.Wait()
}

// offsets asks a broker for one offset of each of its replicas, or of those that lead if a consumer
// asks. Those that are missing in its answer stay unknown.
func (c *Cluster) offsets(
	ctx context.Context, broker int32, all []cluster.PartitionState, asking int32, timestamp int64, set func(*cluster.ReplicaState, int64),
) {
	q := kmsg.NewPtrListOffsetsRequest()
	q.ReplicaID = asking
	type id struct {
		topic     string
		partition int32
	}
	replicas := map[id]*cluster.ReplicaState{}
	for i := range all {
		s := &all[i]
		at := slices.Index(s.Replicas, broker) // the logs of other brokers may be changing
		consumerAsksFollower := asking == fetched.Consumer && s.Leader != broker
		if at < 0 || consumerAsksFollower {
			continue
		}
		replicas[id{s.Topic, s.Partition}] = &s.Logs[at]
		fetched.AddPartition(q, s.Topic, s.Partition, timestamp)
	}
	if len(replicas) == 0 {
		return
	}
	_ = c.Retry(ctx, "offsets", func(ctx context.Context) error {
		resp, err := engine.AskOnce[*kmsg.ListOffsetsResponse](ctx, c.Asker(broker), q)
		if resp == nil {
			return err
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if l := replicas[id{t.Topic, p.Partition}]; l != nil && p.ErrorCode == 0 {
					set(l, p.Offset)
				}
			}
		}
		return err
	})
}
