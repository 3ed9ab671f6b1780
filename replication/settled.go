package replication

import "github.com/hashicorp/raft"

// A replica is settled if its cluster has just started, and all of its records were committed before. If it becomes the
// first leader, it has nothing to commit, so it needs neither raft nor an entry in its term. It aligns each follower with
// a message without entries. If a follower turns out to lack entries, or there is any other work, raft starts as it does
// after a rest.

// unsettleLocked ends the settled state if another broker leads, or this one is elected uncleanly. Only the first leader is
// known to have the longest log. Any other needs an entry, which marks its log as later than those that the election has given up.
func (r *Replica) unsettleLocked(a Assignment) {
	anotherLeads := a.Leader >= 0 && a.Leader != r.manager.Broker
	if r.activity == settled && (anotherLeads || a.Unclean) {
		r.activity = resting
	}
}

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
		watermarks: r.watermarks(in.ledEpoch), Terms: in.terms, Compare: true,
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
	if r.in == in && r.activity == settled { // otherwise raft may know more by now
		r.matchedLocked(follower, last, r.log.LogEndOffset(), q, a)
	}
	return nil
}
