package election

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/replication/fabric"
)

// raftCall is a message of raft's between controllers. snapshot belongs to an
// InstallSnapshot.
type raftCall struct {
	request  any
	snapshot []byte
}

// transport is raft's transport over the fabric.
//
// A request to a controller that is stopped, paused or cut off waits until the
// controller can be reached: after an error, raft would back off for up to ten seconds.
// The wait ends with this node's reign, with the vote, or with the node.
type transport struct {
	self     raft.ServerAddress
	requests chan raft.RPC
	voteTime time.Duration
	// mayTimeOut reports whether voteTime applies to a controller.
	mayTimeOut func(fabric.Node) bool
	port       *fabric.Port // set before raft starts

	mu        sync.Mutex
	reign     context.Context
	end       context.CancelFunc
	followers map[raft.ServerAddress]QuorumReplica // what they answered in this reign
	// voters have not yet responded in this controller's last election.
	voters []fabric.Node
	// lastVote is when a voter last responded or timed out.
	lastVote time.Time
}

func newTransport(id int32, voteTime time.Duration, mayTimeOut func(fabric.Node) bool) *transport {
	t := &transport{self: address(id), requests: make(chan raft.RPC, 64), voteTime: voteTime, mayTimeOut: mayTimeOut, end: func() {}}
	t.newReign()
	return t
}

func address(id int32) raft.ServerAddress { return raft.ServerAddress(strconv.Itoa(int(id))) }

func node(a raft.ServerAddress) fabric.Node {
	id, _ := strconv.Atoi(string(a))
	return fabric.Controller(int32(id))
}

// newReign ends the requests of the previous reign.
func (t *transport) newReign() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.end()
	t.reign, t.end = context.WithCancel(context.Background())
	t.followers = map[raft.ServerAddress]QuorumReplica{}
}

// handle gives a message to raft and waits for its answer.
func (t *transport) handle(ctx context.Context, c *raftCall) (any, error) {
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: c.request, RespChan: answer}
	if c.snapshot != nil {
		rpc.Reader = bytes.NewReader(c.snapshot)
	}
	select {
	case t.requests <- rpc:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case a := <-answer:
		return a.Response, a.Error
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// call sends a message. If the target restarts before it answers, call sends the
// message again.
func call[T any](ctx context.Context, t *transport, target raft.ServerAddress, c *raftCall, resp *T) error {
	for {
		answer, err := t.port.Call(ctx, node(target), c)
		if errors.Is(err, fabric.ErrReset) {
			continue
		}
		if err == nil {
			*resp = *answer.(*T)
		}
		return err
	}
}

// callInReign is call until the reign ends.
func callInReign[T any](t *transport, target raft.ServerAddress, c *raftCall, resp *T) error {
	t.mu.Lock()
	ctx := t.reign
	t.mu.Unlock()
	return call(ctx, t, target, c, resp)
}

// callInElection is call for as long as an election may take.
func callInElection[T any](t *transport, target raft.ServerAddress, request any, resp *T) error {
	ctx, cancel := t.limit(context.Background(), node(target))
	defer cancel()
	return call(ctx, t, target, &raftCall{request: request}, resp)
}

// limit returns a context that ends when a controller has had its time to vote.
func (t *transport) limit(ctx context.Context, voter fabric.Node) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := afterFault(t.voteTime, func() bool { return t.mayTimeOut(voter) }, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// Consumer is where raft receives messages.
func (t *transport) Consumer() <-chan raft.RPC { return t.requests }

// LocalAddr is this controller's id.
func (t *transport) LocalAddr() raft.ServerAddress { return t.self }

// AppendEntriesPipeline is not supported. Without it, raft sends batches until a
// follower has caught up.
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries replicates entries. It sends a copy of args, because raft reuses args
// while the receiver of an abandoned request may still read them.
func (t *transport) AppendEntries(_ raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	sent := *args
	last := args.PrevLogEntry + uint64(len(args.Entries))
	err := callInReign(t, target, &raftCall{request: &sent}, resp)
	if err == nil {
		t.record(target, resp, last)
	}
	return err
}

// InstallSnapshot sends a snapshot in one message.
func (t *transport) InstallSnapshot(_ raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	b, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	return callInReign(t, target, &raftCall{request: args, snapshot: b}, resp)
}

// RequestVote asks for a vote.
func (t *transport) RequestVote(_ raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	err := callInElection(t, target, args, resp)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.voters = slices.DeleteFunc(t.voters, func(voter fabric.Node) bool { return voter == node(target) })
	t.lastVote = time.Now()
	return err
}

// expectVotes notes that an election begins. It returns false if the last one is not over.
func (t *transport) expectVotes(voters []fabric.Node) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.awaitsVotesLocked() {
		return false
	}
	t.voters = voters
	return true
}

// awaitsVotes reports whether a voter that is only slow has yet to respond.
func (t *transport) awaitsVotes() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.awaitsVotesLocked()
}

func (t *transport) awaitsVotesLocked() bool {
	return slices.ContainsFunc(t.voters, func(voter fabric.Node) bool { return !t.mayTimeOut(voter) })
}

// silence returns how long a leader has not heard from a follower, at most since its election.
func (t *transport) silence(a raft.ServerAddress) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return min(time.Since(t.followers[a].LastFetch), time.Since(t.lastVote))
}

// TimeoutNow makes the target stand for election.
func (t *transport) TimeoutNow(_ raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return callInElection(t, target, args, resp)
}

// resign makes a leader or a candidate of the term a follower, with a message of the next term that names no leader.
func (t *transport) resign(term uint64) {
	t.inject(&raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, Term: term + 1})
}

// inject gives raft a message, and does not wait for the response.
func (t *transport) inject(request any) {
	t.requests <- raft.RPC{Command: request, RespChan: make(chan raft.RPCResponse, 1)}
}

// EncodePeer returns an address as it is.
func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

// DecodePeer is the inverse of EncodePeer.
func (t *transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler does nothing: heartbeats are handled like other messages.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}
