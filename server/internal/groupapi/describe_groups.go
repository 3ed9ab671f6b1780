package groupapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// DescribeGroups serves DescribeGroups (15), versions 0-6. It shows classic groups. v3 adds
// authorized operations and v4 static members. For an unknown group v6 returns
// GROUP_ID_NOT_FOUND and earlier versions the state Dead.
func DescribeGroups(r *broker.Request, q *kmsg.DescribeGroupsRequest) (kmsg.Response, error) {
	b := r.Broker
	resp := q.ResponseKind().(*kmsg.DescribeGroupsResponse)
	for _, id := range q.Groups {
		g, err := broker.ReadGroups(r, b.GroupPartition(id), func(s *groups.Shard, committed int64) (kmsg.DescribeGroupsResponseGroup, error) {
			return s.DescribeGroups([]string{id}, q.Version, committed)[0], nil
		})
		if err != nil {
			g.Group, g.ErrorCode = id, broker.ErrorCode(err)
		}
		g.AuthorizedOperations = broker.NoOperations
		if q.IncludeAuthorizedOperations && g.ErrorCode == 0 {
			g.AuthorizedOperations = broker.GroupOperations
		}
		resp.Groups = append(resp.Groups, g)
	}
	return resp, broker.Ended(r.Ctx)
}
