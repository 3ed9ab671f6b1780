package clientlog

import (
	"log/slog"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/server/broker"
)

// WarnOfDenial logs that ACLs have denied something that a request has asked for, once for each user, operation and resource.
// The audit keeps it for a test that fails. It is not for what a response only leaves out of a list.
func WarnOfDenial(r *broker.Request, op kmsg.ACLOperation, kind kmsg.ACLResourceType, name string) {
	// Tools add these requests to a list of topics, as sarama's ListTopics and kafka-topics.sh do, and can do without them.
	onlyLists := r.Key == kmsg.DescribeConfigs || r.Key == kmsg.ListPartitionReassignments
	if onlyLists {
		return
	}
	user := Text(r.Principal)
	resource := kind.String() + ":" + Text(name)
	r.Broker.Config.Audit.Denied(Text(r.ClientID), op.String(), resource)
	if !warns(r.Broker) || !isNew(r.Broker, "denials by ACLs", user+" "+op.String()+" "+resource) {
		return
	}
	remedy := "allow the operation with an ACL, and remove any that denies it"
	switch {
	case op == kmsg.ACLOperationIdempotentWrite:
		remedy = "allow WRITE on the producer's topic with an ACL, which also allows this operation"
	case op == kmsg.ACLOperationDescribe && kind != kmsg.ACLResourceTypeCluster:
		remedy += "; a producer needs WRITE and a consumer READ, which both include DESCRIBE"
	}
	r.Broker.Logger.Warn("the ACLs deny a client's request: "+remedy,
		"clientID", Text(r.ClientID), "host", r.Host, "request", r.Key.Name(), "user", user, "operation", op.String(), "resource", resource)
}

func warns(b *broker.Broker) bool { return b.Logger.Enabled(b.Ctx, slog.LevelWarn) }

// isNew reports whether a warning is new to the cluster. All warnings of its kind have the limit of one client,
// however many clients cause them.
func isNew(b *broker.Broker, kind, warning string) bool {
	return b.Config.Unwarned == nil || b.Config.Unwarned(once.Key(kind, "", warning))
}
