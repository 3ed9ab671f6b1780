package kfake

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ACL allows or denies a [User] an operation on a resource.
type ACL struct {
	// Principal is ignored: it is that of the user.
	Principal string
	Resource  kmsg.ACLResourceType
	Name      string
	Pattern   kmsg.ACLResourcePatternType
	Operation kmsg.ACLOperation
	Allow     bool
	// Host is "*" by default.
	Host string
}

// User adds a user, who may do what the ACLs allow if [EnableACLs] is set. The password works only with this SASL method.
func User(method, user, pass string, acls ...ACL) Opt {
	return func(c *config) {
		c.addUser(method, user, pass)
		for _, a := range acls {
			permission := kmsg.ACLPermissionTypeDeny
			if a.Allow {
				permission = kmsg.ACLPermissionTypeAllow
			}
			c.acls = append(c.acls, kmsg.CreateACLsRequestCreation{
				ResourceType: a.Resource, ResourceName: a.Name, ResourcePatternType: a.Pattern,
				Principal: "User:" + user, Host: cmp.Or(a.Host, "*"), Operation: a.Operation, PermissionType: permission,
			})
		}
	}
}

// createACLs stores the ACLs of the options.
func (c *Cluster) createACLs() error {
	if len(c.config.acls) == 0 || c.config.Configs[authorizer] == "" {
		return nil
	}
	answer, err := ask[*kmsg.CreateACLsResponse](c, &kmsg.CreateACLsRequest{Version: 3, Creations: c.config.acls})
	if err != nil {
		return err
	}
	for _, r := range answer.Results {
		if err := refusal(r.ErrorCode, r.ErrorMessage); err != nil {
			return err
		}
	}
	return c.cluster.Stage().Propagate()
}
