package replication

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
)

// A replica whose log has never had an entry is dormant: it has nothing in the file, and
// starts no raft, not even when it begins to lead.
//
// Other leaders learn of their followers from the answers to raft's empty entries. A dormant
// leader sends probes instead, over the same links, so the ISR changes in the same way.

// isNew reports whether a partition is newer than this broker's start, and has never changed.
func (m *Manager) isNew(a Assignment) bool { return m.live != nil && a.PartitionEpoch == 0 }

// skipProbesLocked counts the followers of a new partition as probed, if the network could not
// delay their answers. They cannot have records.
func (r *Replica) skipProbesLocked() {
	port, ok := r.manager.Call.(*fabric.Port)
	for id, f := range r.followers {
		if epoch, eligible := r.manager.member(id); ok && eligible && port.Undisturbed(fabric.Broker(id)) {
			r.bothDormantLocked(id, f, epoch)
		}
	}
}

// probeLocked probes the followers that have not answered in this epoch, and the live ones
// whose answer no longer counts.
func (r *Replica) probeLocked() {
	in := r.in
	for id, f := range r.followers {
		epoch, eligible := r.manager.member(id)
		if !f.probing && (f.end < 0 || eligible && (f.brokerEpoch < epoch || !f.heard)) {
			f.probing = true
			r.manager.spawn(func() { r.probe(in, id, f) })
		}
	}
}

// probe asks a follower whether it is dormant too. If not, it may have records of an earlier
// leader, which it removes when raft sends it an entry.
func (r *Replica) probe(in *instance, broker int32, f *followerState) {
	if r.manager.Holds.wait(in.ctx, r.id) != nil {
		return
	}
	a, err := (&transport{in}).ask(broker, &probeMsg{ID: r.id, Epoch: in.ledEpoch})
	if err != nil {
		return
	}
	if !a.Dormant {
		r.wake(in.ctx)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	f.probing = false
	r.bothDormantLocked(broker, f, a.BrokerEpoch)
}

// bothDormantLocked is [Replica.matched] for a dormant follower. It does nothing if the leader
// has become active: raft may know more by now.
func (r *Replica) bothDormantLocked(broker int32, f *followerState, brokerEpoch int64) {
	if r.activity != dormant || r.manager.restartedSince(broker, brokerEpoch) {
		return
	}
	f.end, f.brokerEpoch, f.heard, f.caughtUp = 0, brokerEpoch, true, time.Now()
	r.followerStartLocked(f, 0)
	r.expandISRLocked()
}

// handleProbe answers when the replica follows in the epoch. If it is dormant then, no record
// of an earlier epoch can reach its log any more.
func (r *Replica) handleProbe(ctx context.Context, m *probeMsg) (*appendReply, error) {
	a := &appendReply{}
	err := r.await(ctx, func() bool {
		a.Response.Term, a.Dormant = termOf(r.epoch), r.activity == dormant
		return r.epoch > m.Epoch || r.isFollowerLocked(m.Epoch)
	})
	a.BrokerEpoch = r.manager.BrokerEpoch()
	return a, err
}
