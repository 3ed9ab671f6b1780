// Package lag defines the lag of a consumer group, and describes it: for the command groups, a failed test, or a wait that
// has timed out. It states what the brokers know, and draws no conclusions.
//
// The audit's ledger keeps the [Requests] of groups, because a coordinator forgets members that have gone, and may be down
// itself. internal/engine adds the present state to make a [Group], and [Describe] writes the text.
package lag

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupsKept bounds the memory of [Requests].
const groupsKept = 256

// Requests remembers the latest requests of the groups that were active last. The zero value is empty. It has no lock.
type Requests struct {
	groups  map[string]*Group
	unknown []UnknownTopic
	denials []Denial // the latest first
}

// request is a request about a group, with its response.
type request struct {
	key      kmsg.Key
	broker   int32
	clientID string
	at       time.Time
	code     int16
	leaves   bool
	reason   string // for leaving, in the client's words
}

// Watches reports whether [Requests.See] needs the requests with a key. Brokers pass on Metadata in any case.
func Watches(key kmsg.Key) bool {
	switch key {
	case kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit,
		kmsg.ConsumerGroupHeartbeat, kmsg.StreamsGroupHeartbeat:
		return true
	default:
		return false
	}
}

// See records a request with its response. It ignores a request that gets none.
func (all *Requests) See(broker int32, clientID string, q kmsg.Request, response kmsg.Response, at time.Time) {
	r := request{key: kmsg.Key(q.Key()), broker: broker, clientID: clientID, at: at}
	switch resp := response.(type) {
	case *kmsg.MetadataResponse:
		all.seeMetadata(r, resp)
	case *kmsg.FindCoordinatorResponse:
		all.seeSearch(r, q.(*kmsg.FindCoordinatorRequest), resp)
	case *kmsg.JoinGroupResponse:
		all.seeJoin(r, q.(*kmsg.JoinGroupRequest), resp)
	case *kmsg.SyncGroupResponse:
		all.seeSync(r, q.(*kmsg.SyncGroupRequest), resp)
	case *kmsg.HeartbeatResponse:
		all.add(q.(*kmsg.HeartbeatRequest).Group, r, resp.ErrorCode)
	case *kmsg.LeaveGroupResponse:
		leave := q.(*kmsg.LeaveGroupRequest)
		r.leaves = true
		if len(leave.Members) > 0 && leave.Members[0].Reason != nil {
			r.reason = *leave.Members[0].Reason
		}
		all.add(leave.Group, r, resp.ErrorCode)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		beat := q.(*kmsg.ConsumerGroupHeartbeatRequest)
		r.leaves = beat.MemberEpoch < 0
		all.add(beat.Group, r, resp.ErrorCode).unassigned = "" // The coordinator assigns the partitions.
	case *kmsg.StreamsGroupHeartbeatResponse:
		beat := q.(*kmsg.StreamsGroupHeartbeatRequest)
		r.leaves = beat.MemberEpoch < 0
		all.add(beat.Group, r, resp.ErrorCode).unassigned = "" // The coordinator assigns the partitions.
	case *kmsg.OffsetCommitResponse:
		all.add(q.(*kmsg.OffsetCommitRequest).Group, r, firstError(resp))
	}
}

func (all *Requests) seeJoin(r request, q *kmsg.JoinGroupRequest, resp *kmsg.JoinGroupResponse) {
	g := all.add(q.Group, r, resp.ErrorCode)
	if resp.ErrorCode != kerr.InconsistentGroupProtocol.Code {
		g.joinedAs = q.ProtocolType
	}
	if resp.ErrorCode != 0 {
		return
	}
	g.generation = resp.Generation
	// Only the leader is told of the members. A static leader that returns keeps the old assignment.
	if q.ProtocolType == "consumer" && len(resp.Members) > 0 && !resp.SkipAssignment {
		g.assigner = resp.LeaderID
		g.subscriptions = readSubscriptions(resp.Members)
	}
}

func (all *Requests) seeSync(r request, q *kmsg.SyncGroupRequest, resp *kmsg.SyncGroupResponse) {
	g := all.add(q.Group, r, resp.ErrorCode)
	if resp.ErrorCode == 0 && q.MemberID == g.assigner {
		g.assigner = ""
		g.unassigned = all.describeUnassigned(g.subscriptions, q)
	}
}

func firstError(resp *kmsg.OffsetCommitResponse) (code int16) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
	}
	return code
}

func (all *Requests) seeSearch(r request, q *kmsg.FindCoordinatorRequest, resp *kmsg.FindCoordinatorResponse) {
	const ofGroups = 0
	if q.CoordinatorType != ofGroups {
		return
	}
	for _, found := range resp.Coordinators {
		all.add(found.Key, r, found.ErrorCode)
	}
	if len(resp.Coordinators) == 0 {
		all.add(q.CoordinatorKey, r, resp.ErrorCode)
	}
}

func (all *Requests) add(id string, r request, code int16) *Group {
	g := all.group(id)
	r.code = code
	g.latest = r
	if r.leaves {
		g.left = r
	}
	switch {
	case code == kerr.MemberIDRequired.Code: // It is a step of each join.
	case code == kerr.RebalanceInProgress.Code && r.key == kmsg.Heartbeat: // It is a step of each rebalance.
	case code != 0:
		g.failed = r
	case r.key == g.failed.key && kerr.IsRetriable(kerr.ErrorForCode(g.failed.code)):
		g.failed = request{} // The retry has succeeded.
	}
	return g
}

// group returns a group. A new one may replace the one that has been silent for longest.
func (all *Requests) group(id string) *Group {
	if g := all.groups[id]; g != nil {
		return g
	}
	if all.groups == nil {
		all.groups = map[string]*Group{}
	}
	if len(all.groups) == groupsKept {
		all.Forget(slices.MaxFunc(slices.Collect(maps.Values(all.groups)), bySilence).ID)
	}
	all.groups[id] = &Group{ID: id}
	return all.groups[id]
}

func bySilence(a, b *Group) int {
	return cmp.Or(b.latest.at.Compare(a.latest.at), cmp.Compare(a.ID, b.ID))
}

// Forget removes a group.
func (all *Requests) Forget(id string) { delete(all.groups, id) }

// Groups returns copies of the groups. The one with the latest request comes first.
func (all *Requests) Groups() (copies []*Group) {
	for _, g := range all.groups {
		copies = append(copies, new(*g))
	}
	slices.SortFunc(copies, bySilence)
	return copies
}
