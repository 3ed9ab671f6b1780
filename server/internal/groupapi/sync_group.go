package groupapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// SyncGroup serves SyncGroup (14), versions 0-5. The answer waits for the leader's assignment.
// v3 adds static members, and v5 the protocol, which is required.
func SyncGroup(r *broker.Request, q *kmsg.SyncGroupRequest) (kmsg.Response, error) {
	b := r.Broker
	var err error
	switch {
	case q.Version >= 5 && (q.ProtocolType == nil || q.Protocol == nil):
		err = kerr.InconsistentGroupProtocol
	case q.Group == "":
		err = kerr.InvalidGroupID
	default:
		answer := groups.NewPromise[*kmsg.SyncGroupResponse]()
		err = b.Groups.Run(r.Ctx, b.GroupPartition(q.Group), func(s *groups.Shard) (coordinator.Outcome, error) {
			return s.SyncGroup(q, answer)
		})
		if err == nil {
			return broker.Promised(r.Ctx, q, answer)
		}
	}
	resp := q.ResponseKind().(*kmsg.SyncGroupResponse)
	resp.ErrorCode = broker.ErrorCode(err)
	return resp, broker.Ended(r.Ctx)
}
