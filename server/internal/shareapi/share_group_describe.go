package shareapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// ShareGroupDescribe serves ShareGroupDescribe (77), version 1. It shows share groups and their
// members.
func ShareGroupDescribe(r *broker.Request, q *kmsg.ShareGroupDescribeRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ShareGroupDescribeResponse)
	for _, id := range q.GroupIDs {
		var g kmsg.ShareGroupDescribeResponseGroup
		err := checkShareGroup(r.Broker, id)
		if err == nil {
			g, err = broker.ReadGroups(r, r.Broker.GroupPartition(id), func(s *groups.Shard, committed int64) (kmsg.ShareGroupDescribeResponseGroup, error) {
				return s.ShareGroupDescribe(id, committed), nil
			})
		}
		if err != nil {
			g.GroupID, g.ErrorCode = id, broker.ErrorCode(err)
		}
		g.AuthorizedOperations = broker.NoOperations
		if q.IncludeAuthorizedOperations && g.ErrorCode == 0 {
			g.AuthorizedOperations = broker.GroupOperations
		}
		resp.Groups = append(resp.Groups, g)
	}
	return resp, broker.Ended(r.Ctx)
}
