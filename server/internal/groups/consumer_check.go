package groups

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CheckConsumerHeartbeat refuses heartbeats that are invalid for every consumer group
// (throwIfConsumerGroupHeartbeatRequestIsInvalid): INVALID_REQUEST and UNSUPPORTED_ASSIGNOR.
// assignors are the names in group.consumer.assignors.
func CheckConsumerHeartbeat(q *kmsg.ConsumerGroupHeartbeatRequest, assignors []string) error {
	joins := q.MemberEpoch == joinEpoch
	// In version 0 the coordinator generates the member ids.
	needsID := q.Version >= 1 || q.MemberEpoch > 0 || q.MemberEpoch == leaveEpoch
	subscribes := q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil
	err := firstBroken([]rule{
		{needsID && blank(&q.MemberID), "MemberId can't be empty."},
		{blank(&q.Group), "GroupId can't be empty."},
		{blank(q.InstanceID), "InstanceId can't be empty."},
		{blank(q.RackID), "RackId can't be empty."},
		{q.MemberEpoch == leaveStaticEpoch && q.InstanceID == nil, "InstanceId can't be null."},
		{q.MemberEpoch < leaveStaticEpoch, "MemberEpoch is invalid."},
		{joins && q.RebalanceTimeoutMillis == -1, "RebalanceTimeoutMs must be provided in first request."},
		{joins && (q.Topics == nil || len(q.Topics) > 0), "TopicPartitions must be empty when (re-)joining."},
		{joins && !subscribes, "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining."},
	})
	if err == nil && q.ServerAssignor != nil && !slices.Contains(assignors, *q.ServerAssignor) {
		return refuse(kerr.UnsupportedAssignor, "ServerAssignor %s is not supported. Supported assignors: %s.",
			*q.ServerAssignor, strings.Join(assignors, ", "))
	}
	return err
}

// rule is something that a request must not do.
type rule struct {
	broken  bool
	message string
}

func firstBroken(rules []rule) error {
	for _, r := range rules {
		if r.broken {
			return invalid(r.message)
		}
	}
	return nil
}

func invalid(message string) error { return refuse(kerr.InvalidRequest, "%s", message) }

// blank reports whether a string is present but contains nothing.
func blank(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }
