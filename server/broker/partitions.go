package broker

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// Partition finds a partition by the name of its topic, and this broker's replica of it.
// Errors are those of ReplicaManager.getPartitionOrError; the topic is nil if the partition
// is unknown.
func (b *Broker) Partition(m *election.Image, topic string, partition int32) (*election.Topic, *replication.Replica, error) {
	t := m.Topics.Get(topic)
	if t == nil || partition < 0 || int(partition) >= len(t.Partitions) {
		return nil, nil, kerr.UnknownTopicOrPartition
	}
	r := b.Replicas.Replica(log.PartitionID{Topic: t.ID, Partition: partition})
	if r == nil {
		return t, nil, replication.ErrNotHosted
	}
	return t, r, nil
}

// LeaderHints collects the brokers that an answer names as current leaders.
type LeaderHints struct {
	Brokers []*election.Broker
}

// Pace delays an answer that names leaders by 1 ms. franz-go asks this broker again at once if
// it knows from others that this one leads now. In virtual time no time would pass then, and
// this broker would never learn it.
func (h *LeaderHints) Pace(ctx context.Context) {
	if len(h.Brokers) > 0 {
		Wait(ctx, time.Millisecond)
	}
}

// CurrentLeader returns the leader of a partition and its epoch, as this broker's replica
// knows them, or else its metadata (KafkaApis.getCurrentLeader). It adds the leader to the
// hints if it is alive.
func (b *Broker) CurrentLeader(id log.PartitionID, hints *LeaderHints) (leader, epoch int32) {
	m := b.Image()
	leader, epoch = -1, -1
	if r := b.Replicas.Replica(id); r != nil {
		s := r.State()
		leader, epoch = s.Leader, s.LeaderEpoch
	} else if p := m.Partition(id); p != nil {
		leader, epoch = p.Leader, p.LeaderEpoch
	}
	named := slices.ContainsFunc(hints.Brokers, func(n *election.Broker) bool { return n.ID == leader })
	if n := m.Brokers[leader]; n != nil && !n.Fenced && !named {
		hints.Brokers = append(hints.Brokers, n)
	}
	return leader, epoch
}

// Rack is the rack of a broker as answers name it: nil means none.
func Rack(b *election.Broker) *string {
	if b.Rack == "" {
		return nil
	}
	return &b.Rack
}
