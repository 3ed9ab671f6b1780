package engine

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// Risk is a partition whose leader, or a replica that may be elected next, lacks committed records. The replicas that
// have those records would delete them when they follow that leader.
type Risk struct {
	Topic     string
	Partition int32
	// Complete are the replicas that have all committed records that any replica has. If the logs have diverged, there is none.
	Replicas, Complete []int32
	// Unclean is unclean.leader.election.enable. With it, a risk is Latent while only the next unclean election could lose records.
	Unclean, Latent bool
}

// Risks has the partitions at risk, by their names.
type Risks struct {
	byName map[string]Risk
	// distinct has the first of each group of risks that differ only in their names. There are few, even with many partitions.
	distinct []Risk
}

// NewRisks takes the risks in the order of the status.
func NewRisks(all []Risk) Risks {
	risks, seen := Risks{byName: map[string]Risk{}}, map[string]bool{}
	for _, r := range all {
		risks.byName[r.String()] = r
		if shape := fmt.Sprint(r.Replicas, r.Complete, r.Unclean, r.Latent); !seen[shape] {
			seen[shape] = true
			risks.distinct = append(risks.distinct, r)
		}
	}
	return risks
}

// withRisks puts the rescue of endangered records before a partition's repair, and warns of those that nothing can save.
// The risks of other partitions count too, because a repair brings back brokers and links for all of them.
func withRisks(p *cluster.PartitionState, o Outage, repair string) string {
	if o.Risks == nil {
		return repair
	}
	risks := o.Risks().distinct
	if urgent := lists.Filter(risks, Risk.needsRescue); len(urgent) > 0 {
		r := o.Risks().byName[Risk{Topic: p.Topic, Partition: p.Partition}.String()]
		if !r.needsRescue() {
			r = urgent[0]
		}
		repair = fmt.Sprintf("to keep the committed records of %v, first %s; or at the risk of losing them, %s", r, inOrder(r.rescue(o)), repair)
	}
	if i := slices.IndexFunc(risks, func(r Risk) bool { return len(r.Complete) == 0 }); i >= 0 {
		repair += fmt.Sprintf("; the replicas of %v have diverged, so any repair may lose records", risks[i])
	}
	return repair
}

func (r Risk) String() string    { return fmt.Sprintf("%s/%d", r.Topic, r.Partition) }
func (r Risk) needsRescue() bool { return len(r.Complete) > 0 && !r.Latent }
func (r Risk) isIncomplete(broker int32) bool {
	return slices.Contains(r.Replicas, broker) && !slices.Contains(r.Complete, broker)
}

// rescue returns the steps that make a complete replica the leader. An unclean election takes any running replica, so those that lack
// records stop first. In a partition whose records the new leader lacks itself, all others stop, so that none follows it.
func (r Risk) rescue(o Outage) (steps []string) {
	leader, risks := o.easiest(r.Complete), o.Risks().distinct
	var rivals []int32
	for _, other := range lists.Filter(risks, Risk.needsRescue) {
		rivals = append(rivals, lists.Filter(other.Replicas, func(id int32) bool {
			return id != leader && !slices.Contains(o.Stopped, id) && (other.isIncomplete(id) || other.isIncomplete(leader))
		})...)
	}
	if len(rivals) > 0 {
		steps = append(steps, "crash "+nameBrokers(rivals))
	}
	steps = append(steps, o.repair([]int32{leader}, false)...)
	steps = append(steps, fmt.Sprintf("run minikafka elect %v --unclean unless broker %d leads by then", r, leader))
	next := slices.IndexFunc(risks, func(other Risk) bool { return len(other.Complete) > 0 && other.isIncomplete(leader) })
	if r.Unclean && (len(rivals) > 0 || next >= 0) { // Otherwise the rescue of the next partition could undo this one.
		steps = append(steps, fmt.Sprintf("run minikafka topics alter %s --set unclean.leader.election.enable=false", r.Topic))
	}
	if next >= 0 { // If the broker went on to lead that partition, the status would no longer show its trouble.
		steps = append(steps, fmt.Sprintf("crash broker %d, which lacks records of %v, and look again", leader, risks[next]))
	}
	return steps
}
