package groupapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// ConsumerGroupDescribe serves ConsumerGroupDescribe (69), versions 0-1. It shows the
// replicated state of groups of the new protocol (KIP-848): their members with their current
// and target assignments. v1 also shows which members use the classic protocol.
func ConsumerGroupDescribe(r *broker.Request, q *kmsg.ConsumerGroupDescribeRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ConsumerGroupDescribeResponse)
	for _, id := range q.Groups {
		g, err := describeModern(r, "consumer", "group.version", id, describeConsumerGroup)
		if err != nil {
			g = kmsg.NewConsumerGroupDescribeResponseGroup()
			g.Group, g.ErrorCode = id, broker.ErrorCode(err)
		}
		if q.IncludeAuthorizedOperations && g.ErrorCode == 0 {
			g.AuthorizedOperations = broker.GroupOperations
		}
		resp.Groups = append(resp.Groups, g)
	}
	return resp, broker.Ended(r.Ctx)
}

func describeConsumerGroup(s *groups.Shard, id string, committed int64) kmsg.ConsumerGroupDescribeResponseGroup {
	return s.ConsumerGroupDescribe([]string{id}, committed)[0]
}

// describeModern describes a consumer or streams group, if the broker serves its protocol.
func describeModern[T any](r *broker.Request, protocol, feature, id string, describe func(*groups.Shard, string, int64) T) (none T, _ error) {
	switch {
	case !serves(r.Broker, protocol, feature):
		return none, kerr.UnsupportedVersion
	case id == "":
		return none, kerr.InvalidGroupID
	}
	return broker.ReadGroups(r, r.Broker.GroupPartition(id), func(s *groups.Shard, committed int64) (T, error) {
		return describe(s, id, committed), nil
	})
}
