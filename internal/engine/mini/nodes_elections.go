package mini

import (
	"slices"

	"github.com/minikafka/minikafka/election"
)

// electedState is a state of the cluster in which [nodeSet.electionOver] was true for all partitions.
type electedState struct {
	image   *election.Image
	brokers []*liveBroker // those that could be elected
}

func (ns *nodeSet) stateNow() *electedState {
	s := &electedState{image: ns.image()}
	for n, life := range ns.runningBrokers {
		if ns.isElectable(n.ID()) {
			s.brokers = append(s.brokers, life)
		}
	}
	return s
}

// allElectionsOver returns the condition that no partition awaits a leader. While the same brokers can be elected, it looks only at the
// topics whose metadata have changed since it was last true.
func (ns *nodeSet) allElectionsOver() func() bool {
	all := ns.everyPartition(ns.electionOver)
	return func() bool {
		last := ns.lastElected.Load()
		now := ns.stateNow()
		if now.image == nil {
			return false
		}
		// A crash, a restart, a pause or a repaired link can leave a partition without a leader before any metadata change.
		sameBrokers := last != nil && slices.Equal(last.brokers, now.brokers)
		stillOver := sameBrokers && ns.newElectionsOver(last.image, now.image)
		if !stillOver && !all() {
			return false
		}
		ns.lastElected.Store(now)
		return true
	}
}

func (ns *nodeSet) newElectionsOver(old, image *election.Image) bool {
	for _, topic := range image.Topics.Changes(old.Topics) {
		if topic == nil {
			continue
		}
		for n, p := range topic.Partitions {
			if !ns.electionOver(topic.Name, int32(n), p) {
				return false
			}
		}
	}
	return true
}
