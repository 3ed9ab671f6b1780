package accident

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// Leader waits for the broker that leads or coordinates the target.
func (t Target) Leader(c cluster.Cluster) (cluster.Node, error) {
	switch {
	case t.Group != "":
		return c.Coordinator(t.Group)
	case t.TransactionalID != "":
		return c.TransactionCoordinator(t.TransactionalID)
	}
	if _, err := c.Partition(t.Topic, t.Partition); err != nil {
		return nil, err
	}
	return c.WaitLeader(t.Topic, t.Partition)
}

// Locate returns the partition that stores the target: for a group or a transactional id,
// one of an internal topic.
func (t Target) Locate(c cluster.Cluster) (cluster.PartitionState, error) {
	if t.Group+t.TransactionalID == "" {
		return c.Partition(t.Topic, t.Partition)
	}
	topic := broker.ConsumerOffsets
	if t.Group == "" {
		topic = broker.TransactionState
	}
	all := slices.DeleteFunc(c.Status().Partitions, func(p cluster.PartitionState) bool { return p.Topic != topic })
	return c.Partition(topic, broker.CoordinatorPartition(t.Group+t.TransactionalID, int32(max(1, len(all)))))
}

// Move makes a broker the leader or coordinator of a target, and its preferred one. A broker
// without a replica takes over that of the old leader.
func Move(c cluster.Cluster, t Target, to int32) error {
	if notify.Closed(engine.Of(c).Closed) {
		return cluster.ErrClosed
	}
	n, err := c.Broker(to)
	if err != nil {
		return err
	}
	if state := n.State(); state != cluster.Running {
		return fmt.Errorf("%w: %v is %s, and cannot lead", cluster.ErrNotRunning, n, state)
	}
	if old, err := t.Leader(c); err != nil || old == n {
		return err
	}
	p, err := t.Locate(c)
	if err != nil {
		return err
	}
	s := &scene{cluster: c, stage: engine.Of(c), was: p}
	s.stage.Note("move", to, "takes over %v", t)
	s.move(to)
	if s.err != nil {
		return s.err
	}
	_, err = t.Leader(c)
	return err
}

// move does what an operator does: a reassignment, and an election of the preferred leader.
func (s *scene) move(to int32) {
	replaced := to
	if !slices.Contains(s.was.Replicas, to) {
		replaced = s.was.Leader
	}
	s.reassign(append([]int32{to}, without(s.was.Replicas, replaced)...))
	before := s.state()
	if before.Leader != to {
		s.do(func() error {
			_, err := s.cluster.Elect(s.was.Topic, s.was.Partition, false)
			return err
		})
	}
	s.await("the old leader to step down", func(p cluster.PartitionState) bool {
		electedAgain := p.Leader == s.was.Leader && p.LeaderEpoch > before.LeaderEpoch // The new one has failed at once.
		return electedAgain || !p.Log(s.was.Leader).Leading
	})
}

// reassign waits until the partition has these replicas, and the first one is in sync.
func (s *scene) reassign(replicas []int32) {
	s.do(func() error { return s.stage.Reassign(s.was.Topic, s.was.Partition, replicas) })
	s.await(fmt.Sprintf("the replicas %v, with the first in sync", replicas), func(p cluster.PartitionState) bool {
		return slices.Equal(p.Replicas, replicas) && slices.Contains(p.ISR, replicas[0])
	})
}

func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}
