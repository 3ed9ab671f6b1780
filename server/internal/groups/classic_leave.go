package groups

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// LeaveGroup removes the members in the request's list
// (GroupMetadataManager.classicGroupLeave).
func (s *Shard) LeaveGroup(q *kmsg.LeaveGroupRequest) (*kmsg.LeaveGroupResponse, coordinator.Outcome, error) {
	known, _ := s.groups.Get(q.Group)
	switch g := known.(type) {
	case *classicGroup:
		resp, o := s.leaveClassic(g, q)
		return resp, o, nil
	case consumerGroup:
		resp, o := s.leaveConsumer(g.modernGroup, q)
		return resp, o, nil
	}
	return nil, coordinator.Outcome{}, kerr.UnknownMemberID
}

// leaveEach removes each member of the request and returns the response.
func leaveEach(q *kmsg.LeaveGroupRequest, leave func(*kmsg.LeaveGroupRequestMember) error) *kmsg.LeaveGroupResponse {
	resp := kmsg.NewPtrLeaveGroupResponse()
	for i := range q.Members {
		m := &q.Members[i]
		a := kmsg.LeaveGroupResponseMember{MemberID: m.MemberID, InstanceID: m.InstanceID, ErrorCode: errorCode(leave(m))}
		resp.Members = append(resp.Members, a)
	}
	return resp
}

func (s *Shard) leaveClassic(g *classicGroup, q *kmsg.LeaveGroupRequest) (*kmsg.LeaveGroupResponse, coordinator.Outcome) {
	left := false
	resp := leaveEach(q, func(m *kmsg.LeaveGroupRequestMember) error {
		err := s.leave(g, m.MemberID, m.InstanceID)
		left = left || err == nil
		return err
	})
	if !left || g.in(stateEmpty) {
		return resp, coordinator.Outcome{}
	}
	return resp, s.rebalanceOrComplete(g, "members have left")
}

// leave removes one member. Administrators name a static member by its instance id alone.
func (s *Shard) leave(g *classicGroup, id string, instanceID *string) error {
	if id == noMemberID {
		if instanceID != nil {
			id = g.static[*instanceID]
		}
		if id == noMemberID {
			return kerr.UnknownMemberID
		}
	} else if _, ok := g.pending[id]; !ok {
		if err := g.checkMember(id, instanceID); err != nil {
			return err
		}
	}
	s.ctx.Cancel(heartbeatKey(g.groupID, id))
	if m := g.members[id]; m != nil {
		g.answerJoin(m, joinError(noMemberID, kerr.UnknownMemberID))
	}
	g.remove(id)
	return nil
}
