package cluster

import (
	"slices"

	"github.com/minikafka/minikafka/election"
)

// settledState is a state of the cluster in which all partitions were [nodeSet.settled].
type settledState struct {
	image   *election.Image
	brokers []*liveBroker // those that were up
}

func (ns *nodeSet) stateNow() *settledState {
	s := &settledState{image: ns.image()}
	for n, life := range ns.runningBrokers {
		if !n.isPaused() {
			s.brokers = append(s.brokers, life)
		}
	}
	return s
}

// allSettled returns the condition that all partitions are settled. While the same brokers are up, it looks only at the
// topics whose metadata have changed since it was last true.
func (ns *nodeSet) allSettled() func() bool {
	all := ns.everyPartition(ns.settled)
	return func() bool {
		last := ns.lastSettled.Load()
		now := ns.stateNow()
		if now.image == nil {
			return false
		}
		// A crash, a restart or a pause can leave a partition without a leader before any metadata change.
		sameBrokers := last != nil && slices.Equal(last.brokers, now.brokers)
		stillSettled := sameBrokers && ns.changesSettled(last.image, now.image)
		if !stillSettled && !all() {
			return false
		}
		ns.lastSettled.Store(now)
		return true
	}
}

func (ns *nodeSet) changesSettled(old, image *election.Image) bool {
	for id, topic := range image.TopicsByID {
		// Images share their unchanged topics, so it is enough to compare pointers.
		if old.TopicsByID[id] == topic {
			continue
		}
		for n, p := range topic.Partitions {
			if !ns.settled(topic.Name, int32(n), p) {
				return false
			}
		}
	}
	return true
}
