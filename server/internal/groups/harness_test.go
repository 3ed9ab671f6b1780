package groups

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/coordinatortest"
)

// harness runs a shard like the runtime of coordinators, with its own clock and a log in
// memory. It is the context of the shard.
type harness struct {
	*coordinatortest.Runtime
	t      testing.TB
	config Config
	shard  *Shard

	log       []coordinator.Record
	committed int64
	// held stops commits; fail is the error of the next append.
	held    bool
	fail    error
	waiting []func(error)
}

func newHarness(t testing.TB, set map[string]string) *harness {
	image := &election.Image{}
	h := &harness{Runtime: coordinatortest.New(time.UnixMilli(1_700_000_000_000), image), t: t, config: Config{
		Settings: configs.BrokerValues{Static: set}.Settings(),
		Group:    func(string) configs.GroupValues { return configs.BrokerValues{Static: set}.Group(nil) },
	}}
	h.load(nil)
	return h
}

// load starts a new shard with a log.
func (h *harness) load(log []coordinator.Record) {
	h.t.Helper()
	h.Runtime = coordinatortest.New(h.Clock, h.Metadata)
	h.log, h.held, h.fail, h.waiting = nil, false, nil, nil
	h.shard = New(h, h.config)
	for i, r := range log {
		if err := h.shard.Replay(coordinator.Position{Offset: int64(i), ProducerID: -1, ProducerEpoch: -1}, r); err != nil {
			h.t.Fatalf("replay record %d: %v", i, err)
		}
	}
	h.log = slices.Clone(log)
	h.commit()
	h.shard.Loaded()
}

// commit commits all records.
func (h *harness) commit() {
	h.committed = int64(len(h.log))
	h.Registry.Snapshot(h.committed)
	h.Registry.Release(h.committed)
	waiting := h.waiting
	h.waiting = nil
	for _, f := range waiting {
		f(nil)
	}
}

// timeOut fails the waiting operations: their records were not committed in time.
func (h *harness) timeOut() {
	waiting := h.waiting
	h.waiting = nil
	for _, f := range waiting {
		f(kerr.CoordinatorNotAvailable)
	}
}

// do runs an operation.
func (h *harness) do(op func(*Shard) (coordinator.Outcome, error)) error {
	h.t.Helper()
	out, refused := op(h.shard)
	if refused != nil {
		return refused
	}
	base := int64(len(h.log))
	done := func(err error) {
		if out.Done != nil {
			out.Done(err)
		}
	}
	for i, r := range out.Records {
		if out.Applied {
			continue
		}
		if err := h.shard.Replay(coordinator.Position{Offset: base + int64(i), ProducerID: -1, ProducerEpoch: -1}, r); err != nil {
			h.t.Fatalf("apply a record: %v", err)
		}
	}
	if len(out.Records) > 0 && h.fail != nil {
		failure := h.fail
		h.fail = nil
		h.Registry.Revert(base)
		done(failure)
		return nil //nolint:nilerr // The append failed, not the operation. Done gets the error.
	}
	h.log = append(h.log, out.Records...)
	h.waiting = append(h.waiting, done)
	if h.held {
		h.Registry.Snapshot(int64(len(h.log)))
	} else {
		h.commit()
	}
	return nil
}

// pass moves the clock and runs the timers that are due.
func (h *harness) pass(d time.Duration) {
	h.t.Helper()
	h.Pass(d, func(key string, op coordinatortest.Operation) {
		if err := h.do(func(*Shard) (coordinator.Outcome, error) { return op() }); err != nil {
			h.t.Errorf("timer %s: %v", key, err)
		}
	})
}

// joinCall is a JoinGroup request that may wait.
type joinCall struct {
	*Promise[*kmsg.JoinGroupResponse]
	t testing.TB
}

// waits checks that there is no answer yet.
func (j joinCall) waits() {
	j.t.Helper()
	select {
	case r := <-j.Answer():
		j.t.Fatalf("JoinGroup was answered: %+v", r)
	default:
	}
}

// answer returns the answer, which must have come.
func (j joinCall) answer() *kmsg.JoinGroupResponse {
	j.t.Helper()
	select {
	case r := <-j.Answer():
		return r
	default:
		j.t.Fatal("JoinGroup was not answered")
		return nil
	}
}

func (j joinCall) code(want int16) *kmsg.JoinGroupResponse {
	j.t.Helper()
	r := j.answer()
	if r.ErrorCode != want {
		j.t.Fatalf("JoinGroup answers %d, want %d", r.ErrorCode, want)
	}
	return r
}

// syncCall is a SyncGroup request that may wait.
type syncCall struct {
	*Promise[*kmsg.SyncGroupResponse]
	t testing.TB
}

func (s syncCall) waits() {
	s.t.Helper()
	select {
	case r := <-s.Answer():
		s.t.Fatalf("SyncGroup was answered: %+v", r)
	default:
	}
}

func (s syncCall) code(want int16) *kmsg.SyncGroupResponse {
	s.t.Helper()
	select {
	case r := <-s.Answer():
		if r.ErrorCode != want {
			s.t.Fatalf("SyncGroup answers %d, want %d", r.ErrorCode, want)
		}
		return r
	default:
		s.t.Fatal("SyncGroup was not answered")
		return nil
	}
}

// Timeouts of members in tests.
const (
	testSession   = 10 * time.Second
	testRebalance = 60 * time.Second
	// firstRebalance is the duration of the first rebalance of several members.
	firstRebalance = 6 * time.Second
)

// joinRequest returns the request of a consumer in group g.
func joinRequest(memberID string, protocols ...string) *kmsg.JoinGroupRequest {
	q := kmsg.NewPtrJoinGroupRequest()
	q.Group, q.MemberID, q.ProtocolType = "g", memberID, "consumer"
	q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = int32(testSession.Milliseconds()), int32(testRebalance.Milliseconds())
	if len(protocols) == 0 {
		protocols = []string{"range"}
	}
	for _, name := range protocols {
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name, p.Metadata = name, subscribedTo("orders")
		q.Protocols = append(q.Protocols, p)
	}
	return q
}

func subscribedTo(topics ...string) []byte {
	s := kmsg.NewConsumerMemberMetadata()
	s.Topics = topics
	return s.AppendTo(nil)
}

func (h *harness) send(version int16, q *kmsg.JoinGroupRequest) joinCall {
	h.t.Helper()
	j := joinCall{NewPromise[*kmsg.JoinGroupResponse](), h.t}
	err := h.do(func(s *Shard) (coordinator.Outcome, error) {
		return s.JoinGroup(Client{ID: "client", Host: "/127.0.0.1", Version: version}, q, j.Promise)
	})
	if err != nil {
		h.t.Fatalf("JoinGroup: %v", err)
	}
	return j
}

// join joins with the newest version. A member without an id gets one first.
func (h *harness) join(memberID string, protocols ...string) (joinCall, string) {
	h.t.Helper()
	if memberID == "" {
		memberID = h.send(9, joinRequest("", protocols...)).code(kerr.MemberIDRequired.Code).MemberID
	}
	return h.send(9, joinRequest(memberID, protocols...)), memberID
}

func (h *harness) joinStatic(instance, memberID string, protocols ...string) joinCall {
	h.t.Helper()
	q := joinRequest(memberID, protocols...)
	q.InstanceID = &instance
	return h.send(9, q)
}

// sync sends a member's SyncGroup, with assignments if it is the leader.
func (h *harness) sync(memberID string, generation int32, assignments map[string]string) syncCall {
	h.t.Helper()
	q := kmsg.NewPtrSyncGroupRequest()
	q.Group, q.MemberID, q.Generation = "g", memberID, generation
	for id, a := range assignments {
		n := kmsg.NewSyncGroupRequestGroupAssignment()
		n.MemberID, n.MemberAssignment = id, []byte(a)
		q.GroupAssignment = append(q.GroupAssignment, n)
	}
	return h.syncWith(q)
}

func (h *harness) syncWith(q *kmsg.SyncGroupRequest) syncCall {
	h.t.Helper()
	s := syncCall{NewPromise[*kmsg.SyncGroupResponse](), h.t}
	err := h.do(func(shard *Shard) (coordinator.Outcome, error) { return shard.SyncGroup(q, s.Promise) })
	if err != nil {
		h.t.Fatalf("SyncGroup: %v", err)
	}
	return s
}

// heartbeat returns the error code of a heartbeat.
func (h *harness) heartbeat(memberID string, generation int32) int16 {
	h.t.Helper()
	q := kmsg.NewPtrHeartbeatRequest()
	q.Group, q.MemberID, q.Generation = "g", memberID, generation
	var resp *kmsg.HeartbeatResponse
	err := h.do(func(s *Shard) (o coordinator.Outcome, err error) {
		resp, o, err = s.Heartbeat(q)
		return o, err
	})
	if err != nil {
		return errorCode(err)
	}
	return resp.ErrorCode
}

// leave returns the error code of LeaveGroup for the member or the group.
func (h *harness) leave(memberID string, instanceID *string) int16 {
	h.t.Helper()
	q := kmsg.NewPtrLeaveGroupRequest()
	q.Group = "g"
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.InstanceID = memberID, instanceID
	q.Members = append(q.Members, m)
	var resp *kmsg.LeaveGroupResponse
	err := h.do(func(s *Shard) (o coordinator.Outcome, err error) {
		resp, o, err = s.LeaveGroup(q)
		return o, err
	})
	if err != nil {
		return errorCode(err)
	}
	return cmp.Or(resp.ErrorCode, resp.Members[0].ErrorCode)
}

// stable makes a stable group with n dynamic members. The first one is the leader.
func (h *harness) stable(n int) (members []string, generation int32) {
	h.t.Helper()
	var waiting []joinCall
	for range n {
		j, id := h.join("")
		waiting, members = append(waiting, j), append(members, id)
	}
	h.pass(firstRebalance)
	for _, j := range waiting {
		generation = j.code(0).Generation
	}
	assignments := map[string]string{}
	for _, id := range members {
		assignments[id] = "of " + id
	}
	var syncs []syncCall
	for _, id := range members[1:] {
		syncs = append(syncs, h.sync(id, generation, nil))
	}
	syncs = append(syncs, h.sync(members[0], generation, assignments))
	for _, s := range syncs {
		s.code(0)
	}
	return members, generation
}

// classic returns group g.
func (h *harness) classic() *classicGroup {
	h.t.Helper()
	g := h.shard.classic("g")
	if g == nil {
		h.t.Fatal("group g not found")
	}
	return g
}

func (h *harness) inState(want classicState) {
	h.t.Helper()
	if got := h.classic().current; got != want {
		h.t.Fatalf("the group is %s, want %s", got, want)
	}
}
