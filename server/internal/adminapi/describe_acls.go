package adminapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// DescribeACLs serves DescribeAcls (29), versions 1-3. It needs an authorizer, as all requests
// about ACLs do.
func DescribeACLs(r *broker.Request, q *kmsg.DescribeACLsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeACLsResponse)
	if err := securityDisabled(r.Broker); err != nil {
		resp.ErrorCode, resp.ErrorMessage = apiError(err)
		return resp, nil
	}
	filter, err := aclFilter(int8(q.ResourceType), q.ResourceName, int8(q.ResourcePatternType), q.Principal, q.Host,
		int8(q.Operation), int8(q.PermissionType))
	if err != nil {
		return nil, err
	}
	places := map[election.ACL]int{} // of the resources in the answer
	for _, a := range r.Broker.Image().ACLs.Select(filter) {
		resource := election.ACL{Resource: a.Resource, Name: a.Name, Pattern: a.Pattern}
		i, ok := places[resource]
		if !ok {
			i = len(resp.Resources)
			places[resource] = i
			out := kmsg.NewDescribeACLsResponseResource()
			out.ResourceType, out.ResourceName = kmsg.ACLResourceType(a.Resource), a.Name
			out.ResourcePatternType = kmsg.ACLResourcePatternType(a.Pattern)
			resp.Resources = append(resp.Resources, out)
		}
		resp.Resources[i].ACLs = append(resp.Resources[i].ACLs, kmsg.DescribeACLsResponseResourceACL{
			Principal: a.Principal, Host: a.Host,
			Operation: kmsg.ACLOperation(a.Operation), PermissionType: kmsg.ACLPermissionType(a.Permission),
		})
	}
	return resp, nil
}

// securityDisabled is the error of a broker without an authorizer.
func securityDisabled(b *broker.Broker) error {
	if b.Settings.AuthorizerClassName == "" {
		return broker.Refuse(kerr.SecurityDisabled, "No Authorizer is configured.")
	}
	return nil
}

// aclFilter makes a filter of the fields of a request. The error closes the connection, as it
// does where Kafka decodes the request.
func aclFilter(resource int8, name *string, pattern int8, principal, host *string, op, permission int8) (election.ACLFilter, error) {
	f := election.ACLFilter{
		Resource: resource, Name: name, Pattern: pattern, Principal: principal, Host: host, Operation: op, Permission: permission,
	}
	return f, checkNumbers(resource, pattern, op, permission)
}
