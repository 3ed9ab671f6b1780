package election

import "slices"

// electionMode says which replicas can be elected (PartitionChangeBuilder.Election).
type electionMode uint8

const (
	// electOnline elects from the ISR, or from the ELR if the ISR is empty.
	electOnline electionMode = iota
	// electUnclean elects any live replica if electOnline finds none.
	electUnclean
	// electPreferred moves leadership to the first replica of the assignment.
	electPreferred
)

const noLeader int32 = -1

// rules compute changes of a partition (PartitionChangeBuilder).
type rules struct {
	elr    bool // eligible leader replicas are on (KIP-966)
	minISR int  // the effective min.insync.replicas
	// acceptable reports whether a replica is able to lead.
	acceptable func(replica int32) bool
}

// change is the requested state of a partition (PartitionChangeBuilder's targets).
type change struct {
	isr, replicas, adding, removing []int32
	recovering                      bool
	mode                            electionMode
	// unclean are replicas that restarted after an unclean shutdown. They may have lost
	// records, so they leave the ELR.
	unclean []int32
	// newEpoch raises the leader epoch in any case.
	newEpoch bool
}

// unchanged is a change that only elects.
func unchanged(p *Partition, mode electionMode) change {
	return change{
		isr: p.ISR, replicas: p.Replicas, adding: p.Adding, removing: p.Removing,
		recovering: p.Recovering, mode: mode,
	}
}

// apply returns the partition after a change, or nil if nothing changes
// (PartitionChangeBuilder.build).
//
// The partition epoch grows with each change. The leader epoch grows if the leader changes
// or a replica leaves the assignment.
func (r rules) apply(p *Partition, c change) *Partition {
	c = completeReassignment(c)
	next := &Partition{
		Replicas: c.replicas, Adding: c.adding, Removing: c.removing,
		Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
		Recovering: c.recovering,
	}
	elr := r.targetELR(p, c)
	leader, unclean := r.elect(p, c, elr)
	isr := c.isr
	switch {
	case leader == p.Leader:
	case slices.Contains(elr, leader):
		isr, elr = []int32{leader}, without(elr, leader)
	case unclean:
		isr, elr = []int32{leader}, nil
		next.Recovering = true
	}
	if len(isr) == 0 && !r.elr {
		// Without ELR, the last ISR stays: its members may lead next.
		isr = p.ISR
	}
	removesReplica := !containsAll(c.replicas, p.Replicas)
	bumpsEpoch := leader != p.Leader || c.newEpoch || removesReplica
	next.Leader, next.ISR, next.ELR = leader, isr, elr
	next.LastKnownELR = r.lastKnown(p, bumpsEpoch, leader)
	if bumpsEpoch {
		next.LeaderEpoch++
	}
	if !bumpsEpoch && samePartition(p, next) {
		return nil
	}
	next.PartitionEpoch++
	return next
}

// elect returns the leader after a change, and whether its election is unclean
// (PartitionChangeBuilder.electLeader).
func (r rules) elect(p *Partition, c change, elr []int32) (leader int32, unclean bool) {
	valid := func(replica int32) bool {
		in := slices.Contains(c.isr, replica) || (len(c.isr) == 0 && slices.Contains(elr, replica))
		return in && r.acceptable(replica)
	}
	if c.mode == electPreferred && valid(c.replicas[0]) {
		return c.replicas[0], false
	}
	if valid(p.Leader) {
		return p.Leader, false
	}
	// The order of the assignment counts, not that of the ISR.
	if i := slices.IndexFunc(c.replicas, valid); i >= 0 {
		return c.replicas[i], false
	}
	if last, ok := r.lastKnownLeader(p, c, elr); ok {
		return last, true
	}
	if c.mode == electUnclean {
		// The controller does not know which log is the longest.
		if i := slices.IndexFunc(c.replicas, r.acceptable); i >= 0 {
			return c.replicas[i], true
		}
	}
	return noLeader, false
}

// without returns a copy of list without the values.
func without(list []int32, values ...int32) []int32 {
	var out []int32
	for _, v := range list {
		if !slices.Contains(values, v) {
			out = append(out, v)
		}
	}
	return out
}

func containsAll(list, values []int32) bool {
	return !slices.ContainsFunc(values, func(v int32) bool { return !slices.Contains(list, v) })
}

// samePartition compares all but the epochs.
func samePartition(a, b *Partition) bool {
	return a.Leader == b.Leader && a.Recovering == b.Recovering &&
		slices.Equal(a.ISR, b.ISR) && slices.Equal(a.Replicas, b.Replicas) &&
		slices.Equal(a.ELR, b.ELR) && slices.Equal(a.LastKnownELR, b.LastKnownELR) &&
		slices.Equal(a.Adding, b.Adding) && slices.Equal(a.Removing, b.Removing)
}
