package replication

import "github.com/hashicorp/raft"

// A leader is settled if it is the first one since the cluster started, has not run raft, and all of its records were
// committed before. Such a leader commits nothing, so it needs no entry in its term, and begins at rest. It aligns each
// follower with a message without entries. If a follower turns out to lack entries, or there is any other work, raft
// starts as it does after any rest.

// maySettleLocked reports whether a replica that begins to lead is settled. Only the first leader is known to have the
// longest log. Any other needs the entry, which marks its log as later than those that the election has given up.
func (r *Replica) maySettleLocked(a Assignment) bool {
	isFirstLeader := r.manager.FirstStart && !r.hasFollowed && !a.Unclean
	return isFirstLeader && !r.dormant && !r.hasRun && r.log.HighWatermark() == r.log.LogEndOffset()
}

// noteLeaderLocked notes if another broker leads.
func (r *Replica) noteLeaderLocked(leader int32) {
	if leader >= 0 && leader != r.manager.Broker {
		r.hasFollowed = true
	}
}

// settledLocked reports whether the replica is a leader that is still settled.
func (r *Replica) settledLocked() bool { return r.leading && !r.dormant && !r.hasRun }

// compareFollowersLocked aligns all followers of a settled leader, in the background.
func (r *Replica) compareFollowersLocked() {
	t := &transport{r.in}
	for id := range r.followers {
		r.manager.spawn(func() { _ = t.send(serverID(id), t.compare) }) // fails only if the instance stops
	}
}

// compare aligns a follower. It counts the follower as matched if its log is then the leader's, and otherwise starts raft.
func (t *transport) compare(follower int32, q request) error {
	in, r := t.in, t.in.replica
	own := in.terms[len(in.terms)-1]
	last := own.Index - 1
	a, err := t.ask(follower, &appendMsg{
		watermarks: r.watermarks(in.epoch), Terms: in.terms, Compare: true,
		Request: &raft.AppendEntriesRequest{Term: own.Term, PrevLogEntry: last},
	})
	if err != nil {
		return err
	}
	if !a.Response.Success {
		r.wake(in.ctx)
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.in == in && r.settledLocked() { // otherwise raft may know more by now
		r.matchedLocked(follower, last, r.log.LogEndOffset(), q, a)
	}
	return nil
}
