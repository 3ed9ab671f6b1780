package election

import (
	"slices"

	"github.com/minikafka/minikafka/log"
)

// change changes partition i of a topic, and reports whether anything changed.
func (e *edit) change(t *Topic, i int, c change) bool {
	id := log.PartitionID{Topic: t.ID, Partition: int32(i)}
	r := rules{
		elr:    e.usesELR(t.Partitions[i]),
		minISR: e.effectiveMinISR(t),
		acceptable: func(replica int32) bool {
			return e.Brokers[replica].Alive() && !e.Offline[replica].holds(id)
		},
	}
	next := r.apply(t.Partitions[i], c)
	if next == nil {
		return false
	}
	if !e.usesELR(next) {
		next.ELR = nil
	}
	e.setPartition(t.ID, i, next)
	return true
}

// effectiveMinISR is min.insync.replicas, but no more than the replication factor of
// the topic's first partition (RCM.getTopicEffectiveMinIsr).
func (e *edit) effectiveMinISR(t *Topic) int {
	return min(parseValidInt(e.topicConfig(t, minISRConfig)), len(t.Partitions[0].Replicas))
}

// mode is how a topic elects when it loses a leader.
func (e *edit) mode(t *Topic) electionMode {
	if e.uncleanAllowed(t) {
		return electUnclean
	}
	return electOnline
}

// eachPartition visits the partitions that match, topics by name. visit may change
// the partition.
func (e *edit) eachPartition(match func(*Partition) bool, visit func(t *Topic, i int, p *Partition)) {
	for t := range e.Topics.All() {
		for i := range t.Partitions {
			now := e.Topics.ByID(t.ID) // visit may have replaced the topic.
			if p := now.Partitions[i]; match(p) {
				visit(now, i, p)
			}
		}
	}
}

// removeFromISRs removes a broker, which is no longer alive, from the ISRs of the
// matching partitions and elects new leaders (RCM.generateLeaderAndIsrUpdates).
// unclean is the broker if it may have lost records.
func (e *edit) removeFromISRs(broker int32, match func(*Partition) bool, unclean ...int32) {
	e.eachPartition(match, func(t *Topic, i int, p *Partition) {
		c := unchanged(p, e.mode(t))
		c.isr, c.unclean = without(p.ISR, broker), unclean
		e.change(t, i, c)
	})
}

func inISR(broker int32) func(*Partition) bool {
	return func(p *Partition) bool { return slices.Contains(p.ISR, broker) }
}

func inISROrELR(broker int32) func(*Partition) bool {
	return func(p *Partition) bool { return slices.Contains(p.ISR, broker) || slices.Contains(p.ELR, broker) }
}

func leaderless(p *Partition) bool { return p.Leader == noLeader }

// leads reports whether the broker leads any partition.
func (m *Image) leads(broker int32) bool {
	for t := range m.Topics.All() {
		if t.ledBy(map[int32]bool{broker: true}) {
			return true
		}
	}
	return false
}

// ledBy reports whether one of the brokers leads a partition of the topic.
func (t *Topic) ledBy(brokers map[int32]bool) bool {
	return slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return brokers[p.Leader] })
}
