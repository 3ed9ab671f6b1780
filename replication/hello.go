package replication

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/log"
)

// greet tells the leader, in the background, where the log of a new follower ends. The leader
// may have known an earlier incarnation, unless the partition is new.
func (r *Replica) greet(in *instance, a Assignment) {
	if a.Leader < 0 || r.manager.isNew(a) {
		return
	}
	leader := a.Leader // or each call would move a to the heap
	m := &helloMsg{ID: r.id, Epoch: a.LeaderEpoch, Dormant: r.activity == dormant}
	r.manager.spawn(func() {
		m.LogStart, m.BrokerEpoch = r.log.LogStartOffset(), r.manager.BrokerEpoch()
		m.LastIndex, m.LastTerm, _ = r.lastEntry()
		m.LogEnd = r.log.LogEndOffset()
		_, _ = (&transport{in}).call(leader, m)
	})
}

// lastEntry returns the index and term of the last entry, or of the entry before the log
// start if the log is empty.
func (r *Replica) lastEntry() (index, term uint64, err error) {
	if last := r.log.LastIndex(); last > 0 {
		switch e, err := r.log.Entry(last); {
		case err == nil:
			return e.Index, e.Term, nil
		case !errors.Is(err, log.ErrNotFound): // else the log start has just moved past it
			return 0, 0, err
		}
	}
	index, term = r.log.Previous()
	return index, term, nil
}

// lastIndex is the index of [Replica.lastEntry].
func (r *Replica) lastIndex() uint64 {
	last := r.log.LastIndex()
	previous, _ := r.log.Previous()
	return max(last, previous)
}

// handleHello learns where the log of a follower ends that has restarted, or whose
// replica was removed and added again. If that is not where raft believes it to be,
// raft has to ask.
func (r *Replica) handleHello(ctx context.Context, from int32, m *helloMsg) error {
	err := r.await(ctx, func() bool { return r.epoch > m.Epoch || r.epoch == m.Epoch && r.leading })
	if err != nil {
		return err
	}
	e, err := r.log.Entry(m.LastIndex)
	matches := m.LastIndex > 0 && err == nil && e.Term == m.LastTerm
	r.mu.Lock() // A response to raft must not come between the check and the change, or it would be overwritten.
	defer r.mu.Unlock()
	f := r.followers[from]
	switch {
	case !r.leading || r.epoch != m.Epoch || f == nil:
	case r.activity == dormant:
		if m.Dormant && f.end == 0 { // Otherwise a probe asks it.
			r.bothDormantLocked(from, f, m.BrokerEpoch)
		}
	case f.isOutdatedBy(m, matches):
		r.relearnFollowerLocked(from, m, matches, max(e.Last+1, r.log.LogStartOffset()))
	}
	return nil
}

// isOutdatedBy reports whether a hello shows that the follower has restarted, or has deleted its log.
// matches says that its last entry is also in the leader's log.
func (f *followerState) isOutdatedBy(m *helloMsg, matches bool) bool {
	if f.brokerEpoch == m.BrokerEpoch {
		return !matches && m.LastIndex < f.matchIndex
	}
	return f.brokerEpoch >= 0 // Otherwise nothing is known of it, and raft is already asking.
}

// relearnFollowerLocked replaces what was known of a follower with its hello. If its last entry matches, end is
// the offset after that entry.
func (r *Replica) relearnFollowerLocked(from int32, m *helloMsg, matches bool, end int64) {
	f := r.followers[from]
	f.highWatermark, f.leaderLogStart = -1, -1
	// Without an entry of the leader's term, the follower does not know that it is aligned.
	if !matches || m.LastIndex < r.log.LastIndex() || r.activity == settled {
		r.askFollowersLocked() // A request in flight may have been answered before the restart.
	}
	if !matches {
		f.end, f.matchIndex, f.brokerEpoch = -1, 0, m.BrokerEpoch
		return
	}
	r.matchedLocked(from, m.LastIndex, end, request{}, &appendReply{BrokerEpoch: m.BrokerEpoch, LogStart: m.LogStart, LogEnd: m.LogEnd})
	r.manager.watermarkSender.add(from, r)
}
