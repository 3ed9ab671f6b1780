package groupapi

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// ConsumerGroupHeartbeat serves ConsumerGroupHeartbeat (68), versions 0-1. With it a member
// joins and leaves a consumer group, reports its partitions and gets its assignment
// (KIP-848). v1 adds regular expressions, and members choose their own ids.
func ConsumerGroupHeartbeat(r *broker.Request, q *kmsg.ConsumerGroupHeartbeatRequest) (kmsg.Response, error) {
	resp, err := consumerHeartbeat(r, q)
	if err == nil {
		return resp, nil
	}
	failed := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	failed.ErrorCode, failed.ErrorMessage = broker.ErrorCode(err), broker.ErrorMessage(err)
	return failed, broker.Ended(r.Ctx)
}

func consumerHeartbeat(r *broker.Request, q *kmsg.ConsumerGroupHeartbeatRequest) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	b := r.Broker
	if !serves(b, "consumer", "group.version") {
		return nil, kerr.UnsupportedVersion
	}
	if err := groups.CheckConsumerHeartbeat(q, b.Settings.GroupConsumerAssignors); err != nil {
		return nil, err
	}
	return coordinator.Write(r.Ctx, b.Groups, b.GroupPartition(q.Group),
		func(s *groups.Shard) (*kmsg.ConsumerGroupHeartbeatResponse, coordinator.Outcome, error) {
			return s.ConsumerGroupHeartbeat(r.Client(), q)
		})
}

// serves reports whether a protocol is enabled: its feature is 1, and
// group.coordinator.rebalance.protocols has it (KafkaApis.isConsumerGroupProtocolEnabled).
func serves(b *broker.Broker, protocol, feature string) bool {
	return slices.Contains(b.Settings.GroupCoordinatorRebalanceProtocols, protocol) && b.Image().Features[feature] >= 1
}
