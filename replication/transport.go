package replication

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication/fabric"
)

// transport is the sending side of a leader's instance. From the answers the leader
// learns how far each follower has come. Its methods return an error only when the
// instance stops, because after any other one raft would wait for years (rule 4).
type transport struct{ in *instance }

var _ raft.Transport = (*transport)(nil)

// send calls f when the broker holds a replica and copying is not held.
func (t *transport) send(id raft.ServerID, f func(follower int32, q request) error) error {
	r := t.in.replica
	follower := serverBroker(id)
	if err := r.await(t.in.ctx, func() bool { return slices.Contains(r.replicas, follower) }); err != nil {
		return err
	}
	q := r.beginRequest(follower)
	defer r.endRequest(q)
	if err := r.manager.Holds.wait(t.in.ctx, r.id); err != nil {
		return err
	}
	return f(follower, q)
}

// AppendEntries waits while the follower is down, cut off, held, or has not learned yet
// that it follows this leader.
func (t *transport) AppendEntries(id raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.send(id, func(follower int32, q request) error {
		r := t.in.replica
		if !q.inSync {
			req.Entries = fetchable(req.Entries, r.manager.FetchMaxBytes) // raft continues after the last of them
			if err := r.awaitQuota(t.in.ctx, follower, req.Entries); err != nil {
				return err
			}
		}
		if slices.ContainsFunc(req.Entries, func(l *raft.Log) bool { return l.Type == deletedEntry }) {
			if _, err := t.reset(follower, q); err != nil { // then it skips that entry
				return err
			}
		}
		// Followers apply nothing, so they need no commit index. raft still uses req.
		sent := *req
		sent.LeaderCommitIndex = 0
		a, err := t.ask(follower, &appendMsg{watermarks: r.watermarks(t.in.epoch), Request: &sent})
		if err != nil {
			return err
		}
		*resp = a.Response
		if a.NeedReset {
			*resp = raft.AppendEntriesResponse{Term: req.Term}
			resp.LastLog, err = t.reset(follower, q)
		}
		resp.NoRetryBackoff = true
		if resp.Success {
			r.countQuota(follower, req.Entries)
			if match, surplus := matchOf(req, resp); q.inSync || !surplus {
				r.matched(t.in.epoch, follower, match, q, a)
			}
		}
		return err
	})
}

// matchOf returns the last index that a successful request has compared. surplus means that the
// follower may have records of an earlier leader after it. It must not join the ISR until the
// first entry of this term has removed them.
func matchOf(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (index uint64, surplus bool) {
	index, term := req.PrevLogEntry, req.PrevLogTerm
	if n := len(req.Entries); n > 0 {
		index, term = req.Entries[n-1].Index, req.Entries[n-1].Term
	}
	return index, term < req.Term && resp.LastLog > index
}

// InstallSnapshot resets the follower. raft's snapshot has no content.
func (t *transport) InstallSnapshot(id raft.ServerID, _ raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, _ io.Reader) error {
	return t.send(id, func(follower int32, q request) error {
		_, err := t.reset(follower, q)
		*resp = raft.InstallSnapshotResponse{Term: req.Term, Success: err == nil}
		return err
	})
}

// reset makes the follower begin at the log start, and returns the index of the entry
// before that. The follower has matched up to there: if the log is empty, raft has
// nothing more to send, and no later success would show it.
func (t *transport) reset(follower int32, q request) (uint64, error) {
	r := t.in.replica
	state, err := r.log.ResetState()
	if err != nil {
		if !errors.Is(err, log.ErrClosed) {
			r.failed(err)
		}
		return 0, t.in.stopped()
	}
	a, err := t.ask(follower, &resetMsg{ID: r.id, Epoch: t.in.epoch, State: state})
	if err != nil {
		return 0, err
	}
	r.matched(t.in.epoch, follower, state.Index, q, a)
	return state.Index, nil
}

// ask is call for messages that a follower of a later epoch refuses. That deposes a raft
// leader, but Kafka's leads until the metadata says otherwise, so raft must not hear
// of the later term.
func (t *transport) ask(follower int32, msg any) (*appendReply, error) {
	answer, err := t.call(follower, msg)
	if err != nil {
		return nil, err
	}
	a := answer.(*appendReply)
	if a.Response.Term > termOf(t.in.epoch) {
		return nil, t.in.stopped()
	}
	return a, nil
}

// call sends msg until it is answered or the instance stops. If the receiver stops,
// msg is sent to its next incarnation.
func (t *transport) call(to int32, msg any) (any, error) {
	m := t.in.replica.manager
	for {
		answer, err := m.Call.Call(t.in.ctx, fabric.Broker(to), msg)
		if err == nil {
			return answer, nil
		}
		if !errors.Is(err, fabric.ErrReset) {
			if t.in.ctx.Err() == nil && !errors.Is(err, fabric.ErrLeft) {
				m.Logger.Error("replication to a follower has stopped", "partition", t.in.replica.name(), "follower", to, "error", err)
			}
			return nil, t.in.stopped()
		}
	}
}

func (t *transport) Consumer() <-chan raft.RPC { return t.in.rpcs }

func (t *transport) LocalAddr() raft.ServerAddress {
	return raft.ServerAddress(serverID(t.in.replica.manager.Broker))
}

// AppendEntriesPipeline is not supported, because raft's pipeline would wait for
// CommitTimeout. Without it AppendEntries sends batches.
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

var errNoVotes = errors.New("replication: leaders are appointed, not elected")

func (t *transport) RequestVote(raft.ServerID, raft.ServerAddress, *raft.RequestVoteRequest, *raft.RequestVoteResponse) error {
	return errNoVotes
}

func (t *transport) TimeoutNow(raft.ServerID, raft.ServerAddress, *raft.TimeoutNowRequest, *raft.TimeoutNowResponse) error {
	return errNoVotes
}

func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

func (t *transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// semaphore is a lock that may be held over I/O and injected delays. Unlike a mutex, a
// synctest bubble recognises its waiters as blocked.
type semaphore chan struct{}

func newSemaphore() semaphore { return make(semaphore, 1) }

func (s semaphore) lock()   { s <- struct{}{} }
func (s semaphore) unlock() { <-s }

// lockWithin is lock until ctx ends.
func (s semaphore) lockWithin(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
