package groupapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// Heartbeat serves Heartbeat (12), versions 0-4. v3 adds static members. While the coordinator
// is loading it returns no error.
func Heartbeat(r *broker.Request, q *kmsg.HeartbeatRequest) (kmsg.Response, error) {
	var resp *kmsg.HeartbeatResponse
	err := error(kerr.InvalidGroupID)
	if q.Group != "" {
		resp, err = coordinator.Write(r.Ctx, r.Broker.Groups, r.Broker.GroupPartition(q.Group),
			func(s *groups.Shard) (*kmsg.HeartbeatResponse, coordinator.Outcome, error) { return s.Heartbeat(q) })
	}
	if err == nil {
		resp.Version = q.Version
		return resp, nil
	}
	if errors.Is(err, kerr.CoordinatorLoadInProgress) {
		err = nil
	}
	failed := q.ResponseKind().(*kmsg.HeartbeatResponse)
	failed.ErrorCode = broker.ErrorCode(err)
	return failed, broker.Ended(r.Ctx)
}
