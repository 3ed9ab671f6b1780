package adminapi

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// CreateACLs serves CreateAcls (30), versions 1-3. If one ACL has what only filters may have,
// none is created.
func CreateACLs(r *broker.Request, q *kmsg.CreateACLsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.CreateACLsResponse)
	all := securityDisabled(r.Broker)
	errs := make([]error, len(q.Creations))
	var command election.CreateACLs
	for i := range q.Creations {
		c := &q.Creations[i]
		if err := checkNumbers(int8(c.ResourceType), int8(c.ResourcePatternType), int8(c.Operation), int8(c.PermissionType)); err != nil {
			return nil, err
		}
		switch {
		case c.ResourceType == kmsg.ACLResourceTypeAny, int8(c.ResourcePatternType) < election.PatternLiteral,
			c.Operation == kmsg.ACLOperationAny, c.PermissionType == kmsg.ACLPermissionTypeAny:
			all = cmp.Or(all, error(kerr.UnknownServerError))
		case c.ResourceName == "":
			errs[i] = invalid("Invalid empty resource name")
		case c.ResourceType == kmsg.ACLResourceTypeCluster && c.ResourceName != election.ClusterResource:
			errs[i] = invalid("The only valid name for the CLUSTER resource is %s", election.ClusterResource)
		default:
			command.ACLs = append(command.ACLs, election.ACL{
				Resource: int8(c.ResourceType), Name: c.ResourceName, Pattern: int8(c.ResourcePatternType),
				Principal: c.Principal, Host: c.Host, Operation: int8(c.Operation), Permission: int8(c.PermissionType),
			})
		}
	}
	if all == nil && len(command.ACLs) > 0 {
		all = change(r, &command)
	}
	for _, err := range errs {
		out := kmsg.NewCreateACLsResponseResult()
		out.ErrorCode, out.ErrorMessage = apiError(cmp.Or(all, err))
		resp.Results = append(resp.Results, out)
	}
	return resp, nil
}

// errACLNumber closes the connection, as an IllegalArgumentException does in Kafka.
var errACLNumber = errors.New("adminapi: an ACL has an unknown kind of resource, pattern, operation or permission")

// checkNumbers refuses what the protocol does not define.
func checkNumbers(resource, pattern, op, permission int8) error {
	for _, n := range []struct{ v, last int8 }{
		{resource, int8(kmsg.ACLResourceTypeUser)},
		{pattern, election.PatternPrefixed},
		{op, int8(kmsg.ACLOperationDescribeTokens)},
		{permission, int8(kmsg.ACLPermissionTypeAllow)},
	} {
		if n.v < 1 || n.v > n.last {
			return fmt.Errorf("%w: %d", errACLNumber, n.v)
		}
	}
	return nil
}
