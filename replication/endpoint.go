package replication

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/log"
)

// The receiving side of a replica. It stands between the fabric and raft, and fences
// by epoch before raft sees a message (rule 1).

// termOf returns the raft term of a leader epoch; raft's first term is 1.
func termOf(epoch int32) uint64 { return uint64(epoch) + 1 }

// handleAppend answers AppendEntries. A message of an older epoch is refused with the
// term. A message of a newer epoch waits until this broker's metadata has reached it, so
// that roles change only by the metadata.
func (r *Replica) handleAppend(ctx context.Context, m *appendMsg) (*appendReply, error) {
	for ctx.Err() == nil {
		in, epoch, err := r.awaitFollowing(ctx, m.Epoch)
		if err != nil {
			return nil, err
		}
		if epoch > m.Epoch {
			return r.reply(raft.AppendEntriesResponse{Term: termOf(epoch)}), nil
		}
		if in.alignedEpoch == m.Epoch && m.Compare {
			equal := r.lastIndex() == m.Request.PrevLogEntry && r.setWatermarks(ctx, m.watermarks)
			return r.reply(raft.AppendEntriesResponse{Success: equal}), nil
		}
		if in.alignedEpoch == m.Epoch && r.continues(m) {
			if a, err := r.copy(ctx, in, m); a != nil || err != nil {
				return a, err
			}
			continue
		}
		var needStart bool
		if err := r.manager.detach(ctx, func() { needStart = r.align(in, m) }); err != nil {
			return nil, err
		}
		if needStart {
			return &appendReply{NeedStart: true}, nil
		}
	}
	return nil, ctx.Err()
}

// copy lets raft append the entries that the log lacks. The answer is nil if the message has to be
// handled again, because raft has started or stopped, or its store has failed.
func (r *Replica) copy(ctx context.Context, in *instance, m *appendMsg) (*appendReply, error) {
	req := after(m.Request, r.lastIndex())
	if size(req.Entries) > 0 {
		if err := r.awaitQuota(ctx, r.manager.Broker); err != nil {
			return nil, err
		}
	}
	if !r.keepAwake(in) {
		r.wake(ctx)
		return nil, nil
	}
	resp, err := in.deliver(ctx, req)
	switch {
	case resp == nil:
		return nil, err
	case resp.Success:
		r.countQuota(r.manager.Broker, req.Entries)
		r.setWatermarks(ctx, m.watermarks)
	case resp.LastLog == req.PrevLogEntry:
		// An aligned log fits, so its store has failed already, or there is a bug.
		r.failed(fmt.Errorf("%w: entry %d conflicts with the leader's", log.ErrHole, req.PrevLogEntry))
		return nil, nil
	}
	return r.reply(*resp), nil
}

// after returns the request without the entries up to an index. raft would compare them with the
// log, which may have deleted them.
func after(req *raft.AppendEntriesRequest, index uint64) *raft.AppendEntriesRequest {
	if req.PrevLogEntry >= index {
		return req
	}
	rest := *req
	if n := index - req.PrevLogEntry; n < uint64(len(req.Entries)) {
		rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = index, req.Entries[n-1].Term, req.Entries[n:]
	} else {
		rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = 0, 0, nil
	}
	return &rest
}

func (r *Replica) reply(resp raft.AppendEntriesResponse) *appendReply {
	return &appendReply{Response: resp, BrokerEpoch: r.manager.BrokerEpoch(), LogStart: r.log.LogStartOffset(), LogEnd: r.log.LogEndOffset()}
}

// awaitFollowing waits until the replica follows in the epoch, or has reached a later one. It
// returns the instance and the epoch that the replica has reached.
func (r *Replica) awaitFollowing(ctx context.Context, epoch int32) (in *instance, reached int32, err error) {
	err = r.await(ctx, func() bool {
		in, reached = r.in, r.epoch
		return reached > epoch || r.isFollowerLocked(epoch)
	})
	return in, reached, err
}

func (r *Replica) isFollowerLocked(epoch int32) bool {
	return r.epoch == epoch && r.in != nil && !r.in.leading && r.in.ctx.Err() == nil && !r.offline
}
