package replication

import (
	"context"

	"github.com/hashicorp/raft"
)

// The receiving side of a replica. It stands between the fabric and raft, and fences
// by epoch before raft sees a message (rule 1).

// termOf returns the raft term of a leader epoch; raft's first term is 1.
func termOf(epoch int32) uint64 { return uint64(epoch) + 1 }

// handleAppend answers AppendEntries. A message of an older epoch is refused with the
// term. A message of a newer epoch waits until this broker's metadata has reached it, so
// that roles change only by the metadata.
func (r *Replica) handleAppend(ctx context.Context, m *appendMsg) (*appendReply, error) {
	for {
		in, epoch, err := r.follower(ctx, m.Epoch)
		if err != nil {
			return nil, err
		}
		if epoch > m.Epoch {
			return r.reply(raft.AppendEntriesResponse{Term: termOf(epoch)}), nil
		}
		if err := r.awaitQuota(ctx, r.manager.Broker, m.Request.Entries); err != nil {
			return nil, err
		}
		start := r.log.LogStartOffset()
		req, needReset := r.aboveStart(m.Request)
		if needReset || endsBelow(req, start) {
			a := r.reply(raft.AppendEntriesResponse{})
			a.NeedReset = true
			return a, nil
		}
		resp, err := in.deliver(ctx, req)
		if err != nil {
			return nil, err
		}
		if resp == nil || (!resp.Success && r.State().Offline) {
			continue // the instance has stopped, or its store has failed: see follower
		}
		if resp.Success {
			r.countQuota(r.manager.Broker, req.Entries)
			r.setWatermarks(m.watermarks)
		} else {
			resp.LastLog = r.commonEnd(req, resp.LastLog)
		}
		return r.reply(*resp), nil
	}
}

func (r *Replica) reply(resp raft.AppendEntriesResponse) *appendReply {
	return &appendReply{Response: resp, BrokerEpoch: r.manager.BrokerEpoch(), LogStart: r.log.LogStartOffset()}
}

// follower waits until the replica follows in the epoch, or has reached a later one. It
// returns the instance and the epoch that the replica has reached. A follower is woken.
func (r *Replica) follower(ctx context.Context, epoch int32) (in *instance, reached int32, err error) {
	for {
		var awake bool
		err = r.await(ctx, func() bool {
			in, reached, awake = r.in, r.epoch, r.needRaftLocked()
			return reached > epoch || r.followsLocked(epoch)
		})
		if err != nil || reached > epoch || awake {
			return in, reached, err
		}
		if r.wake(ctx); ctx.Err() != nil { // after another error it does not follow
			return nil, 0, ctx.Err()
		}
	}
}

func (r *Replica) followsLocked(epoch int32) bool {
	return r.epoch == epoch && r.in != nil && !r.in.leading && r.in.ctx.Err() == nil && !r.offline
}

// aboveStart removes the entries below the follower's log start, with which raft could
// no longer compare them. If the others do not fit, the follower needs a reset (Kafka's
// truncateFullyAndStartAt).
func (r *Replica) aboveStart(req *raft.AppendEntriesRequest) (_ *raft.AppendEntriesRequest, needReset bool) {
	index, term := r.log.Previous()
	if req.PrevLogEntry >= index {
		// raft compares the entry before the log start, but cannot truncate it.
		return req, req.PrevLogEntry == index && index > 0 && req.PrevLogTerm != term
	}
	n := index - req.PrevLogEntry
	if uint64(len(req.Entries)) < n || req.Entries[n-1].Term != term {
		return nil, true
	}
	above := *req
	above.PrevLogEntry, above.PrevLogTerm = index, term
	above.Entries = req.Entries[n:]
	return &above, false
}

// endsBelow reports whether the first entry ends below a log start. That happens if an unclean
// election loses a batch that was partly deleted. Only a reset can lower the log start.
func endsBelow(req *raft.AppendEntriesRequest, start int64) bool {
	return len(req.Entries) > 0 && fromRaft(req.Entries[0]).Last+1 < start
}

// commonEnd returns the index at which the leader should continue after a refusal: the
// one before the first entry of the conflicting term. raft alone goes back one by one.
func (r *Replica) commonEnd(req *raft.AppendEntriesRequest, last uint64) uint64 {
	if req.PrevLogEntry > last {
		return last
	}
	e, err := r.log.Entry(req.PrevLogEntry)
	if err != nil || e.Term == req.PrevLogTerm {
		return last
	}
	lo, hi := r.log.FirstIndex(), req.PrevLogEntry
	for lo < hi {
		mid := lo + (hi-lo)/2
		at, err := r.log.Entry(mid)
		if err != nil {
			return last
		}
		if at.Term < e.Term {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo - 1
}

// handleReset drops the log and begins at the leader's log start (rule 3).
func (r *Replica) handleReset(ctx context.Context, m *resetMsg) (*appendReply, error) {
	for {
		in, epoch, err := r.follower(ctx, m.Epoch)
		if err != nil {
			return nil, err
		}
		if epoch > m.Epoch {
			return r.reply(raft.AppendEntriesResponse{Term: termOf(epoch)}), nil
		}
		if err := r.transition.lockWithin(ctx); err != nil {
			return nil, err
		}
		done := r.reset(in, m)
		r.transition.unlock()
		if done {
			return r.reply(raft.AppendEntriesResponse{Term: termOf(epoch), Success: true}), nil
		}
	}
}

// reset stops raft and resets the log. It reports false if the role has changed
// or the store has failed. The caller holds transition.
func (r *Replica) reset(in *instance, m *resetMsg) bool {
	r.mu.Lock()
	changed := r.in != in || r.epoch != m.Epoch
	r.mu.Unlock()
	if changed {
		return false
	}
	r.stopRaft(ErrNotLeader)
	r.writing.lock()
	err := r.log.Reset(m.State)
	r.writing.unlock()
	if err != nil {
		r.failed(err)
		return false
	}
	r.manager.Witness.stored(r)
	r.follow()
	return true
}
