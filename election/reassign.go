package election

import "slices"

// completeReassignment completes a reassignment if all target replicas are in the ISR
// (PartitionReassignmentReplicas.maybeCompleteReassignment).
func completeReassignment(c change) change {
	if len(c.adding) == 0 && len(c.removing) == 0 {
		return c
	}
	isr, replicas := without(c.isr, c.removing...), without(c.replicas, c.removing...)
	if len(replicas) > 0 && containsAll(isr, replicas) {
		c.isr, c.replicas, c.adding, c.removing = isr, replicas, nil, nil
	}
	return c
}

// Reassigning reports whether a reassignment is in progress.
func (p *Partition) Reassigning() bool { return len(p.Adding) > 0 || len(p.Removing) > 0 }

// apply starts or cancels reassignments (RCM.alterPartitionReassignments).
func (c *AlterReassignments) apply(e *edit) (any, error) {
	results := make([]ElectResult, 0, len(c.Partitions))
	for _, r := range c.Partitions {
		results = append(results, ElectResult{r.PartitionRef, e.reassign(r, c.AllowReplicationFactorChange)})
	}
	return results, nil
}

func (e *edit) reassign(r Reassignment, allowRFChange bool) error {
	t := e.Topics.Get(r.Topic)
	if t == nil {
		return fail(ErrUnknownTopicOrPartition, "Unable to find a topic named %s.", r.Topic)
	}
	if r.Partition < 0 || int(r.Partition) >= len(t.Partitions) {
		return fail(ErrUnknownTopicOrPartition, "Unable to find partition %s:%d.", r.Topic, r.Partition)
	}
	p := t.Partitions[r.Partition]
	if r.Replicas == nil {
		return e.cancelReassignment(t, int(r.Partition), p)
	}
	if err := e.validAssignment(r.Replicas, -1); err != nil {
		return err
	}
	if size := len(without(p.Replicas, p.Removing...)); !allowRFChange && size != len(r.Replicas) {
		return fail(ErrInvalidReplicationFactor, "The replication factor is changed from %d to %d", size, len(r.Replicas))
	}
	c := unchanged(p, electOnline)
	c.newEpoch = r.NewEpoch
	c.removing = without(p.Replicas, r.Replicas...)
	slices.Sort(c.removing)
	c.adding = without(r.Replicas, p.Replicas...)
	slices.Sort(c.adding)
	c.replicas = append(slices.Clone(r.Replicas), c.removing...)
	// As in Kafka, a list stays if the new target leaves it empty. So a repeated request changes nothing.
	if e.Revision >= revisionLists && len(c.adding) == 0 {
		c.adding = p.Adding
	}
	if e.Revision >= revisionLists && len(c.removing) == 0 {
		c.removing = p.Removing
	}
	e.change(t, int(r.Partition), c)
	return nil
}

// cancelReassignment restores the old replicas (PartitionReassignmentRevert).
func (e *edit) cancelReassignment(t *Topic, i int, p *Partition) error {
	if !p.Reassigning() {
		return ErrNoReassignment
	}
	mode := e.mode(t)
	c := change{
		replicas: without(p.Replicas, p.Adding...), isr: without(p.ISR, p.Adding...),
		recovering: p.Recovering, mode: mode,
	}
	if len(c.isr) == 0 {
		if len(c.replicas) == 0 {
			return fail(ErrInvalidAssignment, "Invalid replica assignment: addingReplicas contains all replicas.")
		}
		if mode != electUnclean {
			return fail(ErrInvalidAssignment, "Unable to revert partition assignment for %s:%d because "+
				"it would require an unclean leader election.", t.Name, i)
		}
		c.isr = c.replicas[:1:1]
		// Kafka does not mark this election as unclean. Witness and audit must know what explains a loss.
		c.recovering = c.recovering || e.Revision >= revisionLists
	}
	e.change(t, i, c)
	return nil
}
