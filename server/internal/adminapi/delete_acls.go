package adminapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// DeleteACLs serves DeleteAcls (31), versions 1-3.
func DeleteACLs(r *broker.Request, q *kmsg.DeleteACLsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DeleteACLsResponse)
	command := election.DeleteACLs{Filters: make([]election.ACLFilter, len(q.Filters))}
	for i := range q.Filters {
		f := &q.Filters[i]
		var err error
		if command.Filters[i], err = aclFilter(int8(f.ResourceType), f.ResourceName, int8(f.ResourcePatternType), f.Principal, f.Host,
			int8(f.Operation), int8(f.PermissionType)); err != nil {
			return nil, err
		}
	}
	var deleted [][]election.ACL
	err := securityDisabled(r.Broker)
	if err == nil {
		deleted, err = do[[][]election.ACL](r.Ctx, r.Broker, &command)
		r.Broker.Settle(r.Ctx, nil)
	}
	for i := range q.Filters {
		out := kmsg.NewDeleteACLsResponseResult()
		if out.ErrorCode, out.ErrorMessage = apiError(err); err == nil {
			for _, a := range deleted[i] {
				m := kmsg.NewDeleteACLsResponseResultMatchingACL()
				m.ResourceType, m.ResourceName, m.ResourcePatternType = kmsg.ACLResourceType(a.Resource), a.Name, kmsg.ACLResourcePatternType(a.Pattern)
				m.Principal, m.Host, m.Operation, m.PermissionType = a.Principal, a.Host, kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.Permission)
				out.MatchingACLs = append(out.MatchingACLs, m)
			}
		}
		resp.Results = append(resp.Results, out)
	}
	return resp, nil
}
