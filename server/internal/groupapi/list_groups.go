package groupapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// ListGroups serves ListGroups (16), versions 0-5. It lists the groups that this broker
// coordinates. v4 adds states and v5 types, and filters for them.
func ListGroups(r *broker.Request, q *kmsg.ListGroupsRequest) (kmsg.Response, error) {
	b := r.Broker
	resp := q.ResponseKind().(*kmsg.ListGroupsResponse)
	for _, n := range b.Groups.Led() {
		found, err := broker.ReadGroups(r, n, func(s *groups.Shard, committed int64) ([]kmsg.ListGroupsResponseGroup, error) {
			return s.ListGroups(q.StatesFilter, q.TypesFilter, committed), nil
		})
		switch {
		case errors.Is(err, kerr.NotCoordinator): // The partition has moved.
		case err != nil:
			resp.Groups, resp.ErrorCode = nil, broker.ErrorCode(err)
			return resp, broker.Ended(r.Ctx)
		default:
			resp.Groups = append(resp.Groups, found...)
		}
	}
	return resp, nil
}
