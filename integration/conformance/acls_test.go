package conformance_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// asAlice sends what do sends as alice. She may do what a row allows.
func (e *env) asAlice(do func()) {
	e.user = "alice"
	defer func() { e.user = "" }()
	do()
}

type acl = kmsg.CreateACLsRequestCreation

// allowing is an ACL that allows alice an operation.
func allowing(op kmsg.ACLOperation, kind kmsg.ACLResourceType, name string) acl {
	return acl{
		ResourceType: kind, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:alice", Host: "*", Operation: op, PermissionType: kmsg.ACLPermissionTypeAllow,
	}
}

// ofTopic is allowing for a topic.
func ofTopic(op kmsg.ACLOperation, t topic) acl {
	return allowing(op, kmsg.ACLResourceTypeTopic, t.name)
}

func prefixed(a acl) acl {
	a.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
	return a
}

func denying(a acl) acl {
	a.PermissionType = kmsg.ACLPermissionTypeDeny
	return a
}

func fromHost(host string, a acl) acl {
	a.Host = host
	return a
}

// createACLs returns the codes that the creation of ACLs is answered with.
func (e *env) createACLs(acls ...acl) (codes []code) {
	req := request(kmsg.NewPtrCreateACLsRequest(), 3)
	req.Creations = acls
	for _, r := range ask[*kmsg.CreateACLsResponse](e, e.A, req).Results {
		codes = append(codes, code(r.ErrorCode))
	}
	return codes
}

// give creates ACLs, and waits until all brokers know them.
func (e *env) give(acls ...acl) {
	check(e, "creating ACLs", slices.Max(e.createACLs(acls...)), none)
	for _, broker := range []int32{e.A, e.B, e.C} {
		e.wait("the ACLs", func() error {
			known, err := e.tryACLs(broker, everyACL())
			for _, a := range acls {
				if err == nil && !slices.Contains(known, text(a)) {
					return fmt.Errorf("broker %s does not know %s", e.name(broker), text(a))
				}
			}
			return err
		})
	}
}

// deleteACLs deletes one ACL, and returns the answer.
func (e *env) deleteACLs(a acl) kmsg.DeleteACLsResponseResult {
	req := request(kmsg.NewPtrDeleteACLsRequest(), 3)
	req.Filters = []kmsg.DeleteACLsRequestFilter{{
		ResourceType: a.ResourceType, ResourceName: &a.ResourceName, ResourcePatternType: a.ResourcePatternType,
		Principal: &a.Principal, Host: &a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
	}}
	return ask[*kmsg.DeleteACLsResponse](e, e.A, req).Results[0]
}

// take deletes an ACL, and waits until no broker knows it.
func (e *env) take(a acl) {
	check(e, "deleted ACLs", len(e.deleteACLs(a).MatchingACLs), 1)
	for _, broker := range []int32{e.A, e.B, e.C} {
		e.wait("the ACL to go", func() error {
			known, err := e.tryACLs(broker, everyACL())
			return cmp.Or(err, is("does the broker know it", slices.Contains(known, text(a)), false))
		})
	}
}

// everyACL selects all ACLs.
func everyACL() *kmsg.DescribeACLsRequest {
	q := request(kmsg.NewPtrDescribeACLsRequest(), 3)
	q.ResourceType, q.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	q.Operation, q.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	return q
}

// tryACLs returns the selected ACLs as text.
func (e *env) tryACLs(broker int32, q *kmsg.DescribeACLsRequest) (known []string, err error) {
	resp, err := e.try(broker, q)
	if err != nil {
		return nil, err
	}
	for _, r := range resp.(*kmsg.DescribeACLsResponse).Resources {
		for _, a := range r.ACLs {
			known = append(known, text(acl{
				ResourceType: r.ResourceType, ResourceName: r.ResourceName, ResourcePatternType: r.ResourcePatternType,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
			}))
		}
	}
	return known, nil
}
