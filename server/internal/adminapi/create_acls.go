package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/subnet"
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
		errs[i] = checkACL(r.Broker, c)
		switch {
		case c.ResourceType == kmsg.ACLResourceTypeAny, int8(c.ResourcePatternType) < election.PatternLiteral,
			c.Operation == kmsg.ACLOperationAny, c.PermissionType == kmsg.ACLPermissionTypeAny:
			all = cmp.Or(all, error(kerr.UnknownServerError))
		case errs[i] == nil:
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

// checkACL refuses an unusable name, principal or host (AclControlManager.validateNewAcl).
func checkACL(b *broker.Broker, c *kmsg.CreateACLsRequestCreation) error {
	switch {
	case c.ResourceName == "":
		return invalid("Invalid empty resource name")
	case c.ResourceType == kmsg.ACLResourceTypeCluster && c.ResourceName != election.ClusterResource:
		return invalid("The only valid name for the CLUSTER resource is %s", election.ClusterResource)
	case !strings.Contains(c.Principal, ":"):
		return invalid("Could not parse principal from `%s` (no colon is present separating the principal type from the principal name)", c.Principal)
	case b.Config.Release.KnowsSubnets():
		return checkHost(c.Host, b.Image().Features["metadata.version"])
	}
	return nil
}

// subnetsLevel is the first level of metadata.version that allows subnets: 4.4-IV1.
const subnetsLevel = 32

func checkHost(host string, metadataLevel int16) error {
	switch {
	case host == "":
		return invalid("Host pattern cannot be null or empty")
	case !strings.Contains(host, "/"):
		return nil
	case metadataLevel < subnetsLevel:
		return broker.Refuse(kerr.UnsupportedVersion, "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.")
	case !subnet.Parse(host).IsValid():
		return invalid("Invalid CIDR notation '%s': write a subnet such as 10.0.0.0/8 or fd00::/8", host)
	}
	return nil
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
