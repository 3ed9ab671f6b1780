// Package acls is the part of minikafka's implementation that decides what clients may do, by the rules of
// Kafka's StandardAuthorizer.
//
// Every request of a client passes [Authorizer.Handle], which knows from a table what each
// request needs. Handlers get what the client may do, and know nothing of ACLs.
package acls

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/subnet"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/faults"
	"github.com/minikafka/minikafka/server/internal/clientlog"
)

// Authorizer has the configs of the authorizer. The ACLs are part of the metadata.
type Authorizer struct {
	superUsers []string
	byDefault  bool // whether everyone may use what no ACL is about
}

// New returns the authorizer of a broker, or nil if it has none.
func New(c configs.BrokerSettings) *Authorizer {
	if c.AuthorizerClassName == "" {
		return nil
	}
	a := &Authorizer{byDefault: strings.EqualFold(strings.TrimSpace(c.AllowEveryoneIfNoACLIsFound), "true")}
	for user := range strings.SplitSeq(c.SuperUsers, ";") {
		a.superUsers = append(a.superUsers, strings.TrimSpace(user))
	}
	return a
}

// Handle carries out what the client of a request may do, and answers the rest with errors. An
// error closes the connection.
func (a *Authorizer) Handle(r *broker.Request, server *faults.Server) (kmsg.Response, error) {
	c := &client{Authorizer: a, request: r, broker: r.Broker, acls: r.Broker.Image().ACLs, principal: r.Principal, host: r.Host}
	if slices.Contains(a.superUsers, c.principal) {
		return server.Work(r.Body)
	}
	r.ACLs = c.may
	q := &faults.Request{Context: r.Ctx, Broker: r.Broker.Config.ID, ClientID: r.ClientID, Body: r.Body}
	answer, err := faults.Enforce(q, server, c.checks(r.Body))
	if answer != nil {
		c.trim(answer, server.Topics)
	}
	return answer, err
}

// client is who sent a request, and the ACLs that apply to it.
type client struct {
	*Authorizer
	request         *broker.Request
	broker          *broker.Broker
	acls            election.ACLs
	principal, host string
}

// may reports whether the client may use a resource (StandardAuthorizerData.authorize).
func (c *client) may(op kmsg.ACLOperation, kind kmsg.ACLResourceType, name string) bool {
	found := c.acls.Of(int8(kind), name)
	allowed := false
	for _, a := range found {
		if !c.concerns(&a, op) {
			continue
		}
		if a.Permission == int8(kmsg.ACLPermissionTypeDeny) {
			return false
		}
		allowed = true
	}
	return allowed || len(found) == 0 && c.byDefault
}

// lacks reports whether the client is denied something that its request needs, and warns of that.
func (c *client) lacks(of faults.Kind, op kmsg.ACLOperation, name string) bool {
	if c.mayUse(of, op, name) {
		return false
	}
	clientlog.WarnOfDenial(c.request, op, kinds[of].resource, resourceName(of, name))
	return true
}

// concerns reports whether an ACL is about the client and an operation. What allows to change a
// resource allows to describe it too.
func (c *client) concerns(a *election.ACL, op kmsg.ACLOperation) bool {
	namesPrincipal := a.Principal == c.principal || a.Principal == "User:*"
	if !namesPrincipal || !c.isAt(a.Host) {
		return false
	}
	own := kmsg.ACLOperation(a.Operation)
	if own == kmsg.ACLOperationAll || own == op {
		return true
	}
	if a.Permission == int8(kmsg.ACLPermissionTypeDeny) {
		return false
	}
	switch own {
	case kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationDelete, kmsg.ACLOperationAlter:
		return op == kmsg.ACLOperationDescribe
	case kmsg.ACLOperationAlterConfigs:
		return op == kmsg.ACLOperationDescribeConfigs
	default:
		return false
	}
}

// isAt reports whether the host of an ACL includes the client's address.
func (c *client) isAt(host string) bool {
	if host == "*" || host == c.host {
		return true
	}
	own, err := netip.ParseAddr(c.host)
	if err != nil {
		return false
	}
	if address, err := netip.ParseAddr(host); err == nil {
		return address == own // Kafka writes ::1 as 0:0:0:0:0:0:0:1.
	}
	return c.broker.Config.Release.KnowsSubnets() && subnet.Parse(host).Contains(own.WithZone(""))
}

// mayWriteSomewhere reports whether there may be a topic that the client may write to
// (Authorizer.authorizeByResourceType). Kafka tries the name "hardcode" for those who may write to all.
func (c *client) mayWriteSomewhere() bool {
	return c.mayUse(topic, write, "hardcode") || slices.ContainsFunc(c.acls.All(), func(a election.ACL) bool {
		return a.Resource == int8(kmsg.ACLResourceTypeTopic) && c.mayUse(topic, write, a.Name)
	})
}
