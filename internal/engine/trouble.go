package engine

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// The advice for a partition first chooses the replicas that it needs. [Outage.repair] then names the faults that stand on those.

// Outage has the faults of a cluster, as far as its engine knows them.
type Outage struct {
	// Down are the brokers that are down or paused, and CutOff those that are running, but cannot reach the controller.
	Down, CutOff []int32
	// Stopped are those of Down that are not paused.
	Stopped  []int32
	BadDisks []int32
	// BadLinks has the brokers at the ends of each link that is cut, slow or lossy. It leaves out controllers, which every repair needs.
	BadLinks [][]int32
	// NoQuorum reports whether no controller can be active. If too few are running, Controllers names those that must return.
	NoQuorum    bool
	Controllers string
	// Risks is called only for a partition in trouble. It may be nil.
	Risks func() Risks
}

// Diagnose sets the fields Unreadable and Trouble of a partition from its other fields.
func Diagnose(p *cluster.PartitionState, o Outage) {
	const unusable = ", so it can be neither written nor read"
	var problem, repair string
	switch {
	case p.Leader < 0:
		problem = "has no leader" + unusable
		repair = o.repairOfLeader(p)
	case o.NoQuorum && (p.HighWatermark < 0 || o.isMissing(p.Leader)):
		problem = "has no leader that responds, and no controller is active" + unusable
		repair = o.repairOfLeader(p)
	case p.HighWatermark < 0 && o.isMissing(p.Leader) && len(o.successors(p)) == 0: // Its session has yet to end.
		problem = "has no leader that responds" + unusable
		repair = o.repairOfLeader(p)
	case len(p.ISR) < p.MinISR:
		if len(p.ISR) < len(p.Replicas) && p.HighWatermark >= 0 {
			p.Unreadable = max(0, p.Log(p.Leader).LogEnd-p.HighWatermark)
		}
		problem = fmt.Sprintf("has %d of the %d in-sync replicas that min.insync.replicas requires, so acks=all is refused%s",
			len(p.ISR), p.MinISR, unreadable(p.Unreadable))
		repair = o.repairOfISR(p)
	default:
		return
	}
	p.Trouble = fmt.Sprintf("%s/%d %s: %s", p.Topic, p.Partition, problem, withRisks(p, o, repair))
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

func (o Outage) isMissing(broker int32) bool {
	return slices.Contains(o.Down, broker) || slices.Contains(o.CutOff, broker)
}

// successors returns the in-sync replicas that can take over from a leader that does not respond.
func (o Outage) successors(p *cluster.PartitionState) []int32 {
	return lists.Filter(p.ISR, func(id int32) bool { return p.Leader >= 0 && !o.isMissing(id) && p.Log(id).LogEnd >= 0 })
}

func (o Outage) repairOfLeader(p *cluster.PartitionState) string {
	// One member of the ELR may not be enough, because a broker leaves the ELR when it returns from a crash. The controller
	// then waits until the ELR is empty, and elects the last known leader.
	needed := slices.Concat(p.ISR, p.ELR, p.LastKnownELR)
	isNoneEligible := len(needed) == 0
	if successors := o.successors(p); len(successors) > 0 {
		needed = successors
	} else if isNoneEligible {
		needed = p.Replicas
	}
	repair := inOrder(o.repair(o.filledUp(p, needed), p.Held))
	switch {
	case repair == "" && isNoneEligible && o.Risks != nil: // The risks say whether that loses records.
		return "elect an unclean leader"
	case repair == "":
		return "wait for the election, or repair the disks and links of its brokers"
	case o.NoQuorum, p.Leader >= 0: // No election is possible yet.
		return repair
	case len(p.Replicas) == 1:
		return repair + "; the partition has no other replica"
	case len(lists.Filter(p.Replicas, o.isMissing)) == len(p.Replicas): // Even an unclean election needs a running replica.
		return repair
	}
	return repair + ", or elect an unclean leader, which may lose records"
}

func (o Outage) repairOfISR(p *cluster.PartitionState) string {
	ofISR := o.repair(p.ISR, p.Held)
	lower := fmt.Sprintf("lower min.insync.replicas with minikafka topics alter %s --set min.insync.replicas=%d", p.Topic, len(p.ISR))
	if p.MinISR > len(p.Replicas) {
		return inOrder(append(ofISR, "give the partition more replicas, or "+lower))
	}
	repair := cmp.Or(inOrder(o.repair(o.filledUp(p, p.ISR), p.Held)), "wait for its followers, or repair their disks and links")
	if len(ofISR) > 0 { // A lower minimum would not be enough.
		return repair
	}
	return repair + ", or " + lower
}

// filledUp adds the replicas that are the easiest to repair, until there are enough for acks=all.
func (o Outage) filledUp(p *cluster.PartitionState, needed []int32) []int32 {
	needed = among(p.Replicas, needed)
	for len(needed) < min(p.MinISR, len(p.Replicas)) {
		others := lists.Filter(p.Replicas, func(id int32) bool { return !slices.Contains(needed, id) })
		needed = append(needed, o.easiest(others, needed...))
	}
	return needed
}

// easiest returns the broker that takes the fewest steps to repair beside some others. It prefers one that is running.
func (o Outage) easiest(brokers []int32, beside ...int32) int32 {
	effort := func(id int32) int {
		return len(o.repair(append([]int32{id}, beside...), false)) + len(among(o.Down, []int32{id}))
	}
	return slices.MinFunc(brokers, func(a, b int32) int { return cmp.Compare(effort(a), effort(b)) })
}

// repair returns the steps that end all faults which keep some replicas of a partition from working together.
func (o Outage) repair(needed []int32, isHeld bool) (steps []string) {
	if bad := among(needed, o.BadDisks); len(bad) > 0 {
		steps = append(steps, "repair the disk of "+nameBrokers(bad))
	}
	if slices.ContainsFunc(o.BadLinks, func(ends []int32) bool { return len(among(ends, needed)) == len(ends) }) {
		steps = append(steps, "heal all links")
	}
	if isHeld && len(needed) > 1 {
		steps = append(steps, "release its held followers")
	}
	var returning []string
	if o.Controllers != "" {
		returning = append(returning, o.Controllers)
	}
	if down := among(needed, o.Down); len(down) > 0 {
		returning = append(returning, nameBrokers(down))
	}
	if returning != nil {
		steps = append(steps, "bring back "+strings.Join(returning, " and "))
	}
	return steps
}

func inOrder(steps []string) string { return strings.Join(steps, ", then ") }

func among(brokers, others []int32) []int32 {
	return lists.Filter(brokers, func(id int32) bool { return slices.Contains(others, id) })
}

func nameBrokers(ids []int32) string {
	names := lists.Map(slices.Compact(slices.Sorted(slices.Values(ids))), func(id int32) string { return strconv.Itoa(int(id)) })
	if len(names) == 1 {
		return "broker " + names[0]
	}
	return "the brokers " + english.Enumerate(names)
}
