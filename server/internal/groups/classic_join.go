package groups

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// First versions of JoinGroup with a feature.
const (
	joinHasRebalanceTimeout = 1
	joinRequiresMemberID    = 4
	joinSkipsAssignment     = 9
)

// newMemberJoinTimeout is the session of a new member until its first rebalance is complete
// (classicGroupNewMemberJoinTimeoutMs).
const newMemberJoinTimeout = 5 * time.Minute

// noMemberID is the member id in the first request of a member.
const noMemberID = ""

// join is a JoinGroup request in progress.
type join struct {
	client Client
	q      *kmsg.JoinGroupRequest
	answer *Promise[*kmsg.JoinGroupResponse]
}

// fail answers with an error. There is nothing to write then.
func (j *join) fail(memberID string, err error) coordinator.Outcome {
	j.answer.complete(joinError(memberID, err))
	return coordinator.Outcome{}
}

func joinError(memberID string, err error) *kmsg.JoinGroupResponse {
	return &kmsg.JoinGroupResponse{Generation: -1, MemberID: memberID, ErrorCode: errorCode(err)}
}

// JoinGroup adds a member (GroupMetadataManager.classicGroupJoin). The answer comes when
// the rebalance is complete, or at once if none is needed. The caller has checked the group
// id and the session timeout.
func (s *Shard) JoinGroup(c Client, q *kmsg.JoinGroupRequest, answer *Promise[*kmsg.JoinGroupResponse]) (coordinator.Outcome, error) {
	j := &join{c, q, answer}
	if c.Version < joinHasRebalanceTimeout {
		q.RebalanceTimeoutMillis = q.SessionTimeoutMillis
	}
	known, ok := s.groups.Get(q.Group)
	consumers, isConsumer := known.(consumerGroup)
	if isConsumer && !consumers.empty() {
		return s.joinConsumer(consumers.modernGroup, j), nil
	}
	g, isClassic := known.(*classicGroup)
	var before []coordinator.Record // tombstones of an empty consumer or streams group
	switch {
	case isClassic:
	case ok && (known.kind() == share || !known.empty()):
		return j.fail(noMemberID, kerr.InconsistentGroupProtocol), nil
	case q.MemberID != noMemberID:
		return j.fail(q.MemberID, kerr.UnknownMemberID), nil
	default:
		if ok {
			before = known.tombstones(nil)
			known.cancelTimers(s)
		}
		g = s.newClassic(q.Group)
	}
	o := s.joinClassic(g, j)
	if len(o.Records) > 0 {
		o.Records = append(before, o.Records...)
	} else if !isClassic {
		// The new group is in the timeline, so it has to be in the log.
		o = coordinator.Outcome{
			Records: append(before, newGroupRecord(g)), Applied: true,
			Done: func(err error) {
				if err != nil {
					s.ctx.Logger().Warn("a new group was not persisted", "group", g.groupID, "error", err)
					j.fail(noMemberID, err)
				}
			},
		}
	}
	return o, nil
}

// newClassic adds an empty group.
func (s *Shard) newClassic(id string) *classicGroup {
	g := newClassicGroup(id, s.ctx.Now)
	s.groups.Set(id, g)
	return g
}

// classic finds a classic group, or returns nil.
func (s *Shard) classic(id string) *classicGroup {
	g, _ := s.groups.Get(id)
	c, _ := g.(*classicGroup)
	return c
}

func (s *Shard) joinClassic(g *classicGroup, j *join) coordinator.Outcome {
	q := j.q
	switch {
	case !s.accepts(g, q.MemberID):
		g.remove(q.MemberID)
		return j.fail(noMemberID, kerr.GroupMaxSizeReached)
	case !g.supports(q.ProtocolType, q.Protocols):
		return j.fail(q.MemberID, kerr.InconsistentGroupProtocol)
	case q.MemberID == noMemberID:
		return s.joinNew(g, j)
	}
	return s.joinKnown(g, j)
}

// accepts reports whether the group has room for a member (acceptJoiningMember).
func (s *Shard) accepts(g *classicGroup, memberID string) bool {
	limit := int(s.config.Settings.GroupMaxSize)
	m := g.members[memberID]
	switch g.current {
	case statePreparing:
		// Only members that have rejoined count. If the limit has been lowered, the last
		// ones to rejoin are refused.
		return m != nil && m.join != nil || g.joining < limit
	case stateCompleting, stateStable:
		return m != nil || len(g.members) < limit
	case stateEmpty, stateDead:
	}
	return true
}

// joinNew handles a member without an id. A dynamic member has to join again with the id it
// gets. A static member replaces the one with its instance id.
func (s *Shard) joinNew(g *classicGroup, j *join) coordinator.Outcome {
	id := newMemberID(*cmp.Or(j.q.InstanceID, &j.client.ID))
	if j.q.InstanceID != nil {
		if old, ok := g.static[*j.q.InstanceID]; ok {
			return s.replaceStatic(g, j, old, id)
		}
		return s.addMember(g, j, id)
	}
	if j.client.Version < joinRequiresMemberID {
		return s.addMember(g, j, id)
	}
	g.pending[id] = struct{}{}
	s.expireAfter(g, id, durations.Millis(j.q.SessionTimeoutMillis))
	return j.fail(id, kerr.MemberIDRequired)
}

// joinKnown handles a member with an id (classicGroupJoinExistingMember).
func (s *Shard) joinKnown(g *classicGroup, j *join) coordinator.Outcome {
	q := j.q
	if _, ok := g.pending[q.MemberID]; ok {
		if q.InstanceID != nil {
			return j.fail(noMemberID, kerr.UnknownServerError) // Only dynamic members get pending ids.
		}
		return s.addMember(g, j, q.MemberID)
	}
	if err := g.checkMember(q.MemberID, q.InstanceID); err != nil {
		return j.fail(q.MemberID, err)
	}
	m := g.members[q.MemberID]
	switch {
	case g.in(statePreparing):
		return s.updateMember(g, m, j, "a member joins")
	case !sameProtocols(m.protocols, q.Protocols):
		return s.updateMember(g, m, j, "a member has changed its metadata")
	case g.in(stateStable) && g.leader == m.id:
		// The leader may have noticed new partitions, which are not in its metadata.
		return s.updateMember(g, m, j, "the leader joins again")
	}
	// The member did not get the last response.
	j.answer.complete(g.joinedWithMembers(m))
	return coordinator.Outcome{}
}

// joined is the response for a follower in the current generation.
func (g *classicGroup) joined(m *classicMember) *kmsg.JoinGroupResponse {
	return &kmsg.JoinGroupResponse{
		Generation: g.generation, ProtocolType: orNil(g.protocolType), Protocol: g.protocolName, LeaderID: g.leader, MemberID: m.id,
	}
}

func (s *Shard) addMember(g *classicGroup, j *join, id string) coordinator.Outcome {
	m := &classicMember{
		id: id, instanceID: j.q.InstanceID, clientID: j.client.ID, clientHost: j.client.Host,
		rebalanceMs: j.q.RebalanceTimeoutMillis, sessionMs: j.q.SessionTimeoutMillis,
		protocolType: j.q.ProtocolType, protocols: j.q.Protocols, isNew: true,
	}
	if g.in(statePreparing) && g.previous == stateEmpty {
		g.grown = true
	}
	g.add(m, j.answer)
	// The new member does not know its id yet, so it cannot send heartbeats.
	s.expireAfter(g, id, newMemberJoinTimeout)
	return s.rebalanceOrComplete(g, "a new member: "+id)
}

func (s *Shard) updateMember(g *classicGroup, m *classicMember, j *join, reason string) coordinator.Outcome {
	g.update(m, j.q, j.answer)
	return s.rebalanceOrComplete(g, reason)
}
