package election

import "slices"

// apply changes the ISR of a partition (RCM.alterPartition).
func (c *AlterPartition) apply(e *edit) (any, error) {
	t, p := e.Topics.ByID(c.Partition.Topic), e.Partition(c.Partition)
	if err := c.validate(e, t, p); err != nil {
		return nil, err
	}
	ch := unchanged(p, e.mode(t))
	ch.isr, ch.recovering = c.ids(), c.Recovering
	if !e.change(t, int(c.Partition.Partition), ch) {
		return AlterPartitionResult{*p}, nil
	}
	next := e.Partition(c.Partition)
	if next.Leader != c.Broker {
		// The change took effect and completed a reassignment that removed the leader.
		return nil, fail(ErrNewLeaderElected, "the leader of %s-%d is now %d", t.Name, c.Partition.Partition, next.Leader)
	}
	return AlterPartitionResult{*next}, nil
}

func (c *AlterPartition) ids() []int32 {
	ids := make([]int32, len(c.NewISR))
	for i, m := range c.NewISR {
		ids[i] = m.ID
	}
	return ids
}

// validate checks the command in Kafka's order (RCM.validateAlterPartitionData).
func (c *AlterPartition) validate(e *edit, t *Topic, p *Partition) error {
	if _, err := e.brokerAt(c.Broker, c.BrokerEpoch); err != nil {
		return err
	}
	switch {
	case t == nil:
		return fail(ErrUnknownTopicID, "unknown topic id %x", c.Partition.Topic)
	case p == nil:
		return fail(ErrUnknownTopicOrPartition, "unknown partition %s-%d", t.Name, c.Partition.Partition)
	case c.LeaderEpoch > p.LeaderEpoch || c.PartitionEpoch > p.PartitionEpoch:
		// This controller is behind, so it is probably not active any more.
		return fail(ErrNotController, "epochs %d, %d are ahead of %d, %d",
			c.LeaderEpoch, c.PartitionEpoch, p.LeaderEpoch, p.PartitionEpoch)
	case c.LeaderEpoch < p.LeaderEpoch:
		return fail(ErrFencedLeaderEpoch, "the leader epoch is %d, not %d", p.LeaderEpoch, c.LeaderEpoch)
	case c.Broker != p.Leader:
		return fail(ErrInvalidRequest, "the leader is %d, not %d", p.Leader, c.Broker)
	case c.PartitionEpoch < p.PartitionEpoch:
		return fail(ErrInvalidUpdateVersion, "the partition epoch is %d, not %d", p.PartitionEpoch, c.PartitionEpoch)
	}
	return c.validateISR(e, p)
}

func (c *AlterPartition) validateISR(e *edit, p *Partition) error {
	isr := c.ids()
	for i, id := range isr {
		if slices.Contains(isr[:i], id) || !slices.Contains(p.Replicas, id) {
			return fail(ErrInvalidRequest, "invalid ISR %v of replicas %v", isr, p.Replicas)
		}
	}
	switch {
	case !slices.Contains(isr, p.Leader):
		return fail(ErrInvalidRequest, "the ISR %v lacks the leader %d", isr, p.Leader)
	case c.Recovering && len(isr) > 1:
		return fail(ErrInvalidRequest, "the ISR %v has more than the recovering leader", isr)
	case c.Recovering && !p.Recovering:
		return fail(ErrInvalidRequest, "a recovered leader cannot be recovering")
	}
	for _, m := range c.NewISR {
		if why := e.ineligible(m, c); why != "" {
			return fail(ErrIneligibleReplica, "replica %d is %s", m.ID, why)
		}
	}
	return nil
}

// ineligible returns why a replica cannot be in the ISR, or ""
// (RCM.ineligibleReplicasForIsr).
func (e *edit) ineligible(m ISRMember, c *AlterPartition) string {
	b := e.Brokers[m.ID]
	switch {
	case b == nil:
		return "not registered"
	case b.ShuttingDown:
		return "shutting down"
	case b.Fenced:
		return "fenced"
	case m.Epoch != -1 && m.Epoch != b.Epoch:
		return "of another broker epoch"
	case e.Offline[m.ID].holds(c.Partition):
		return "offline"
	}
	return ""
}
