package replication

import (
	"slices"

	"github.com/minikafka/minikafka/log"
)

// ChangeKind is what has changed.
type ChangeKind int

// The kinds of changes.
const (
	// Led means that this broker leads, and has not served clients yet in this epoch.
	Led ChangeKind = iota + 1
	// ISRChanged is reported by the leader.
	ISRChanged
	// Truncated means that a follower has removed what conflicts with its leader's log.
	Truncated
)

// Change is a change of a replica, for [ManagerConfig].Observe.
type Change struct {
	Kind  ChangeKind
	ID    log.PartitionID
	Topic string
	Epoch int32
	// Unclean is set if the leader was elected though it was not in sync.
	Unclean bool
	ISR     []int32 // of Led and ISRChanged
	// The log as it is after the change. Before is the log end before a truncation.
	Start, End, Before, HighWatermark int64
	Epochs                            []log.EpochStart
}

// observe reports a change. The caller may hold mu.
func (r *Replica) observe(c Change) {
	if r.manager.Observe == nil {
		return
	}
	c.ID, c.Topic = r.id, r.topic
	c.Start, c.End, c.HighWatermark, c.Epochs = r.log.LogStartOffset(), r.log.LogEndOffset(), r.log.HighWatermark(), r.log.Epochs()
	r.manager.Observe(c)
}

// observeISRLocked reports the committed ISR of a leader, if it differs from the one before.
func (r *Replica) observeISRLocked(before []int32) {
	if r.leading && !slices.Equal(before, r.isr.committed) {
		r.observe(Change{Kind: ISRChanged, Epoch: r.epoch, ISR: slices.Clone(r.isr.committed)})
	}
}
