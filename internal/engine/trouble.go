package engine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// Outage says which of the nodes that a partition depends on are missing.
type Outage struct {
	// Brokers are its replicas that are down or paused, or cut off from the controller.
	Brokers []int32
	// These are among them: CutOff are running, Full would halt again because of their disks, and PoweredOff may lack records.
	CutOff, Full, PoweredOff []int32
	// Controllers names the controllers that must return before any election, such as "the controller". It is "" if none must.
	Controllers string
}

// Diagnose sets the fields Unreadable and Trouble of a partition from its other fields.
func Diagnose(p *cluster.PartitionState, o Outage) {
	switch {
	case p.Leader < 0:
		p.Trouble = fmt.Sprintf("%s/%d has no leader, so it can be neither written nor read: %s", p.Topic, p.Partition, repairOfLeader(p, o))
	case o.Controllers != "" && (p.HighWatermark < 0 || slices.Contains(o.Brokers, p.Leader)):
		p.Trouble = fmt.Sprintf("%s/%d has no leader that responds, and no controller is active, so it can be neither written nor read: %s",
			p.Topic, p.Partition, repairOfLeader(p, o))
	case p.HighWatermark < 0 && slices.Contains(o.Brokers, p.Leader) && len(brokersForElection(p, o)) > 0: // Its session has yet to end.
		p.Trouble = fmt.Sprintf("%s/%d has no leader that responds, so it can be neither written nor read: %s", p.Topic, p.Partition, repairOfLeader(p, o))
	case len(p.ISR) < p.MinISR:
		if len(p.ISR) < len(p.Replicas) && p.HighWatermark >= 0 {
			p.Unreadable = max(0, p.Log(p.Leader).LogEnd-p.HighWatermark)
		}
		p.Trouble = fmt.Sprintf("%s/%d has %d of the %d in-sync replicas that min.insync.replicas requires, so acks=all is refused%s: %s, "+
			"or lower min.insync.replicas with minikafka topics alter %[1]s --set min.insync.replicas=%[3]d",
			p.Topic, p.Partition, len(p.ISR), p.MinISR, unreadable(p.Unreadable), repairOfISR(p))
		if first := o.repair(o.CutOff); first != "" {
			p.Trouble += "; first " + first
		}
	}
}

func unreadable(records int64) string {
	switch records {
	case 0:
		return ""
	case 1:
		return ", and 1 record is unreadable"
	}
	return fmt.Sprintf(", and %d records are unreadable", records)
}

func repairOfLeader(p *cluster.PartitionState, o Outage) string {
	brokers := brokersForElection(p, o)
	repair := o.repair(brokers)
	switch {
	case repair == "":
		return "wait for the election, or repair the disks and links of its brokers"
	case o.Controllers != "", p.Leader >= 0: // No election is possible yet.
		return repair
	case len(p.Replicas) == 1:
		return repair + ", which has its only replica"
	case len(o.Brokers) == len(p.Replicas): // Even an unclean election needs a running replica.
		return repair
	case len(among(brokers, o.PoweredOff)) == len(brokers):
		return repair + ", or elect an unclean leader; after a power cut, either way may lose records"
	}
	return repair + ", or elect an unclean leader, which may lose records"
}

// repair returns the steps that bring back the controllers and some brokers, or "" if none is needed.
func (o Outage) repair(brokers []int32) string {
	var steps, returning []string
	if full := among(brokers, o.Full); len(full) > 0 {
		steps = append(steps, "repair the full disk of "+someBrokers(len(full), full))
	}
	if cutOff := among(brokers, o.CutOff); len(cutOff) > 0 {
		steps = append(steps, "heal the links between the controller and "+someBrokers(len(cutOff), cutOff))
	}
	if o.Controllers != "" {
		returning = append(returning, o.Controllers)
	}
	if down := lists.Filter(brokers, func(id int32) bool { return !slices.Contains(o.CutOff, id) }); len(down) > 0 {
		returning = append(returning, someBrokers(len(down), down))
	}
	if returning != nil {
		steps = append(steps, "bring back "+strings.Join(returning, " and "))
	}
	return strings.Join(steps, ", then ")
}

func among(brokers, others []int32) []int32 {
	return lists.Filter(brokers, func(id int32) bool { return slices.Contains(others, id) })
}

// brokersForElection returns the missing brokers whose return gives a partition a leader.
//
// One member of the ELR may not be enough, because a broker leaves the ELR when it returns from a crash. The controller
// then waits until the ELR is empty, and elects the last known leader.
func brokersForElection(p *cluster.PartitionState, o Outage) []int32 {
	canTakeOver := func(id int32) bool { return p.Leader >= 0 && !slices.Contains(o.Brokers, id) && p.Log(id).LogEnd >= 0 }
	candidates := slices.Concat(p.ISR, p.ELR, p.LastKnownELR)
	isNeeded := func(id int32) bool { return len(candidates) == 0 || slices.Contains(candidates, id) }
	if slices.ContainsFunc(p.ISR, canTakeOver) {
		return nil
	}
	return lists.Filter(o.Brokers, isNeeded)
}

func repairOfISR(p *cluster.PartitionState) string {
	if p.MinISR > len(p.Replicas) {
		return "give the partition more replicas"
	}
	missing := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.ISR, id) })
	return "bring " + someBrokers(p.MinISR-len(p.ISR), missing) + " back into the ISR"
}

// someBrokers describes a choice of n brokers.
func someBrokers(n int, ids []int32) string {
	names := lists.Map(slices.Sorted(slices.Values(ids)), func(id int32) string { return fmt.Sprint(id) })
	switch n {
	case 1:
		return "broker " + strings.Join(names, " or ")
	case len(ids):
		return "the brokers " + english.Enumerate(names)
	}
	return fmt.Sprintf("%d of the brokers %s", n, english.Enumerate(names))
}
