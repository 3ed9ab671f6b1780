package election

import "slices"

// elrFeature turns eligible leader replicas (ELR) on (KIP-966).
const elrFeature = "eligible.leader.replicas.version"

// elrOn reports whether ELR is on.
func (m *Image) elrOn() bool { return m.Features[elrFeature] >= 1 }

// targetELR returns the ELR for the ISR of a change
// (PartitionChangeBuilder.maybePopulateTargetElr). It is empty if the ISR has the minimum
// size. Otherwise it holds the replicas that have left the ISR since it had that size,
// without those that may have lost records.
//
// These replicas have all committed records, because the high watermark does not advance
// while the ISR is smaller than min.insync.replicas.
func (r rules) targetELR(p *Partition, c change) []int32 {
	if !r.elr || len(c.isr) >= r.minISR {
		return nil
	}
	elr := without(append(slices.Clone(p.ELR), p.ISR...), append(slices.Clone(c.isr), c.unclean...)...)
	slices.Sort(elr)
	elr = slices.Compact(elr)
	// Kafka keeps replicas that a reassignment has removed. They cannot lead, and would
	// prevent the election of the last known leader.
	return slices.DeleteFunc(elr, func(replica int32) bool { return !slices.Contains(c.replicas, replica) })
}

// lastKnownLeader returns the last leader, and whether it can be elected: only if it is
// alive, and ISR and ELR are empty (PartitionChangeBuilder.canElectLastKnownLeader).
func (r rules) lastKnownLeader(p *Partition, c change, elr []int32) (int32, bool) {
	if !r.elr || len(elr) > 0 || len(c.isr) > 0 || len(p.LastKnownELR) != 1 {
		return noLeader, false
	}
	last := p.LastKnownELR[0]
	return last, slices.Contains(c.replicas, last) && r.acceptable(last)
}

// lastKnown returns the LastKnownELR after a change
// (PartitionChangeBuilder.maybeUpdateLastKnownLeader): the lost leader if the partition
// has none now.
func (r rules) lastKnown(p *Partition, bumpsEpoch bool, leader int32) []int32 {
	switch {
	case !r.elr:
		// Kafka keeps the old value, which may be wrong when ELR is turned on again.
		return nil
	case leader == noLeader && len(p.LastKnownELR) == 0 && p.Leader != noLeader:
		return []int32{p.Leader}
	case bumpsEpoch && leader != noLeader:
		return nil
	}
	return p.LastKnownELR
}

// usesELR reports whether the rules of ELR apply to a partition. One that has no ISR when ELR is
// turned off needs them until it has a leader (PartitionChangeBuilder.isValidNewLeader).
func (e *edit) usesELR(p *Partition) bool {
	return e.elrOn() || len(p.ISR) == 0 && e.Revision >= revisionLists
}

// clearOldELRs forgets the ELRs when ELR is turned off or on. While it is off, their members may
// come to lack committed records: min.insync.replicas may fall, or they may lose power.
// A partition without an ISR has committed nothing since, and needs its ELR.
func (e *edit) clearOldELRs() {
	if e.Revision < revisionLists {
		return
	}
	old := func(p *Partition) bool { return len(p.ELR) > 0 && len(p.ISR) > 0 }
	e.eachPartition(old, func(t *Topic, i int, p *Partition) {
		next := *p
		next.ELR = nil
		next.PartitionEpoch++
		e.setPartition(t.ID, i, &next)
	})
}
