package groups

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// Heartbeat renews a member's session and reports whether the group rebalances
// (GroupMetadataManager.classicGroupHeartbeat).
func (s *Shard) Heartbeat(q *kmsg.HeartbeatRequest) (*kmsg.HeartbeatResponse, coordinator.Outcome, error) {
	known, _ := s.groups.Get(q.Group)
	err := error(kerr.UnknownMemberID)
	switch g := known.(type) {
	case *classicGroup:
		err = s.heartbeatClassic(g, q)
	case consumerGroup:
		err = s.heartbeatConsumer(g.modernGroup, q)
	}
	// A rebalance is reported in a response, which waits until earlier records are committed.
	if err != nil && !errors.Is(err, kerr.RebalanceInProgress) {
		return nil, coordinator.Outcome{}, err
	}
	return &kmsg.HeartbeatResponse{ErrorCode: errorCode(err)}, coordinator.Outcome{}, nil
}

func (s *Shard) heartbeatClassic(g *classicGroup, q *kmsg.HeartbeatRequest) error {
	if err := g.checkGeneration(q.MemberID, q.InstanceID, q.Generation); err != nil {
		return err
	}
	s.renew(g, g.members[q.MemberID])
	s.warnOfUnowned(g)
	if g.in(statePreparing) {
		return kerr.RebalanceInProgress
	}
	return nil
}
