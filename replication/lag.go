package replication

import (
	"sync"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
)

// Kafka's followers fetch all the time, so an idle one is caught up until it is cut off. Ours are sent nothing
// while they have everything. Their leader notes when they are cut off instead, and counts their lag from then.

// caughtUp reports whether the follower has everything that the leader can send, or had it
// within replica.lag.time.max.ms (ReplicaState.isCaughtUp).
func (r *Replica) caughtUp(f *followerState, now time.Time) bool {
	return f.end >= r.sendableEnd || now.Sub(f.caughtUp) <= r.manager.Timing.LagTime
}

// beginLagLocked starts the lag time of the in-sync followers that had everything before an append.
func (r *Replica) beginLagLocked() {
	for id, f := range r.followers {
		if r.isr.has(id) && f.end >= r.sendableEnd {
			f.caughtUp = r.manager.lastReached(id)
		}
	}
	r.sendableEnd = r.log.LogEndOffset()
}

// mayTimeOut reports whether replica.lag.time.max.ms applies to a follower.
func (r *Replica) mayTimeOut(broker int32, f *followerState) bool {
	m := r.manager
	if !m.Timing.LagNeedsFault || m.HeldBack(r.id, broker) {
		return true
	}
	// A follower does not respond until it has heard of the leader's epoch.
	return f.end < 0 && m.Fabric.MayLackMetadata(fabric.Broker(broker))
}

// cuts records since when this broker has been unable to reach others.
type cuts struct {
	mu    sync.Mutex
	since map[int32]time.Time
}

// noteCuts brings the cuts up to date. It returns a channel that is closed when they may have changed again.
func (m *Manager) noteCuts() <-chan struct{} {
	if m.Fabric == nil {
		return nil
	}
	changed := m.Fabric.Changed()
	if m.members.Load() == nil {
		return changed
	}
	since := map[int32]time.Time{}
	for _, broker := range m.brokers(nil) {
		if !m.reaches(broker) {
			since[broker] = m.lastReached(broker)
		}
	}
	m.cuts.mu.Lock()
	defer m.cuts.mu.Unlock()
	m.cuts.since = since
	return changed
}

// lastReached returns when a broker was cut off from this one, or the current time if it is not.
func (m *Manager) lastReached(broker int32) time.Time {
	m.cuts.mu.Lock()
	since, isCut := m.cuts.since[broker]
	m.cuts.mu.Unlock()
	if isCut && !m.reaches(broker) { // noteCuts may not have seen the end of the cut yet.
		return since
	}
	return time.Now()
}

// reaches reports whether messages pass between this broker and another, in both directions.
func (m *Manager) reaches(broker int32) bool {
	self, other := fabric.Broker(m.Broker), fabric.Broker(broker)
	return m.Fabric.Reachable(self, other) && m.Fabric.Reachable(other, self)
}
