package groupapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// JoinGroup serves JoinGroup (11), versions 0-9. The answer waits for the rebalance.
//
// v1 adds a rebalance timeout. From v4 on a new member gets its id first, and joins with it
// (MEMBER_ID_REQUIRED). v5 adds static members, v7 the protocol type in the answer, v8 a
// reason for the log, and v9 a flag for leaders that must not assign.
func JoinGroup(r *broker.Request, q *kmsg.JoinGroupRequest) (kmsg.Response, error) {
	b := r.Broker
	var err error
	memberID := q.MemberID
	switch {
	case q.Group == "":
		err = kerr.InvalidGroupID
	case q.SessionTimeoutMillis < b.Settings.GroupMinSessionTimeoutMs || q.SessionTimeoutMillis > b.Settings.GroupMaxSessionTimeoutMs:
		err = kerr.InvalidSessionTimeout
	default:
		memberID = ""
		answer := groups.NewPromise[*kmsg.JoinGroupResponse]()
		err = b.Groups.Run(r.Ctx, b.GroupPartition(q.Group), func(s *groups.Shard) (coordinator.Outcome, error) {
			return s.JoinGroup(r.Client(), q, answer)
		})
		if err == nil {
			return broker.Promised(r.Ctx, q, answer)
		}
	}
	resp := q.ResponseKind().(*kmsg.JoinGroupResponse)
	resp.Generation, resp.MemberID, resp.ErrorCode = -1, memberID, broker.ErrorCode(err)
	if q.Version < 7 {
		resp.Protocol = new(string) // null is only allowed from v7 on
	}
	return resp, broker.Ended(r.Ctx)
}
