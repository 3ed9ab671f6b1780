package groupapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// leavesByList is the first version of LeaveGroup with a list of members.
const leavesByList = 3

// LeaveGroup serves LeaveGroup (13), versions 0-5. Up to v2 one member leaves, and its error is
// that of the answer. Later versions have a list of members with an error for each. v5 adds
// reasons for the log.
func LeaveGroup(r *broker.Request, q *kmsg.LeaveGroupRequest) (kmsg.Response, error) {
	if q.Version < leavesByList {
		q.Members = append(q.Members, kmsg.LeaveGroupRequestMember{MemberID: q.MemberID})
	}
	var resp *kmsg.LeaveGroupResponse
	err := error(kerr.InvalidGroupID)
	if q.Group != "" {
		resp, err = coordinator.Write(r.Ctx, r.Broker.Groups, r.Broker.GroupPartition(q.Group),
			func(s *groups.Shard) (*kmsg.LeaveGroupResponse, coordinator.Outcome, error) { return s.LeaveGroup(q) })
	}
	if errors.Is(err, kerr.UnknownMemberID) { // The group does not exist.
		resp = kmsg.NewPtrLeaveGroupResponse()
		for _, m := range q.Members {
			a := kmsg.LeaveGroupResponseMember{MemberID: m.MemberID, InstanceID: m.InstanceID, ErrorCode: kerr.UnknownMemberID.Code}
			resp.Members = append(resp.Members, a)
		}
	} else if err != nil {
		resp = &kmsg.LeaveGroupResponse{ErrorCode: broker.ErrorCode(err)}
	}
	resp.Version = q.Version
	if q.Version < leavesByList && resp.ErrorCode == 0 {
		resp.ErrorCode = resp.Members[0].ErrorCode
	}
	return resp, broker.Ended(r.Ctx)
}
