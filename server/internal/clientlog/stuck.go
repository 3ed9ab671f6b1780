package clientlog

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
)

// explanation is the warning for an error code in the responses to some requests.
type explanation struct {
	requests []kmsg.Key
	err      *kerr.Error
	// mayPass is set if correct clients also meet the error for a moment. It is then explained only if it lasts.
	mayPass bool
	// what is wrong, and what to do about it. remedy is an imperative.
	what, remedy string
	// applies may be nil. It leaves out the other causes of the code.
	applies func(*broker.Request, failure) bool
	// details may be nil. It returns further fields of the warning.
	details func(*broker.Request, failure) []any
}

var (
	// heartbeats are the requests with which members join the groups of the newer protocols.
	heartbeats = []kmsg.Key{kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.StreamsGroupHeartbeat}
	joins      = append([]kmsg.Key{kmsg.JoinGroup}, heartbeats...)
)

// explanations are the errors that keep a client stuck. [eachFailure] must know the responses to their requests.
//
// Unknown topics, denials by ACLs, invalid batches and the errors of transactions have warnings of their own, which know more
// than a response shows. Admin requests have none, because their callers get the error.
var explanations = []explanation{
	{
		requests: []kmsg.Key{kmsg.SASLHandshake}, err: kerr.IllegalSaslState, applies: lacksSASL,
		what:   "a client uses SASL on a listener without it",
		remedy: "turn off SASL in the client, or start the cluster with a user",
	},
	{
		requests: []kmsg.Key{kmsg.JoinGroup}, err: kerr.InconsistentGroupProtocol, details: assignors,
		what:   "a consumer has no assignor or protocol in common with the members of its group",
		remedy: "give all members a common partition.assignment.strategy, or use another group.id",
	},
	{
		requests: []kmsg.Key{kmsg.JoinGroup}, err: kerr.InvalidSessionTimeout, details: sessionTimeouts,
		what:   "a consumer's session timeout is out of range",
		remedy: "change it, or the brokers' group.min.session.timeout.ms or group.max.session.timeout.ms",
	},
	{
		requests: []kmsg.Key{kmsg.JoinGroup}, err: kerr.InvalidGroupID,
		what:   "a consumer's group id is empty",
		remedy: "set group.id",
	},
	{
		requests: joins, err: kerr.GroupMaxSizeReached,
		what:   "a consumer's group is full",
		remedy: "stop other members, or raise the brokers' group.max.size, or its counterpart for this type of group, such as group.consumer.max.size",
	},
	{
		requests: []kmsg.Key{kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.ConsumerGroupHeartbeat}, err: kerr.FencedInstanceID,
		what:   "a consumer has been replaced by another with the same group.instance.id",
		remedy: "give each running consumer an instance id of its own",
	},
	{
		requests: heartbeats, err: kerr.UnreleasedInstanceID,
		what:   "a consumer's group.instance.id belongs to another member",
		remedy: "give each running consumer an instance id of its own; one that was killed keeps its id until its session ends",
	},
	{
		requests: heartbeats, err: kerr.UnsupportedAssignor,
		what:   "a consumer asks for an unknown assignor",
		remedy: "set group.remote.assignor to one of the brokers' group.consumer.assignors",
	},
	{
		requests: heartbeats, err: kerr.InvalidRegularExpression,
		what:   "a consumer subscribes with an invalid regular expression",
		remedy: "write it in the syntax of RE2",
	},
	{
		requests: heartbeats, err: kerr.UnsupportedVersion,
		what:   "a consumer uses a group protocol that is turned off",
		remedy: "set group.protocol=classic, or turn on the protocol's feature and add it to the brokers' group.coordinator.rebalance.protocols",
	},
	{
		requests: heartbeats, err: kerr.GroupIDNotFound, applies: isJoining,
		what:   "a consumer joins a group of another type",
		remedy: "use another group.id",
	},
	{
		requests: heartbeats, err: kerr.InvalidRequest,
		what:   "a consumer's heartbeat is invalid",
		remedy: "correct what the reason names",
	},
	{
		requests: []kmsg.Key{kmsg.OffsetCommit}, err: kerr.OffsetMetadataTooLarge,
		what:   "the metadata of a consumer's commit is too large",
		remedy: "send less, or raise the brokers' offset.metadata.max.bytes",
	},
	{
		requests: []kmsg.Key{kmsg.InitProducerID}, err: kerr.InvalidTransactionTimeout, details: transactionTimeouts,
		what:   "a producer's transaction timeout is out of range",
		remedy: "change it, or the brokers' transaction.max.timeout.ms",
	},
	{
		requests: []kmsg.Key{kmsg.Produce}, err: kerr.InvalidTopicException,
		what:   "a client's batch is for an internal topic",
		remedy: "write to another topic",
	},

	{
		requests: []kmsg.Key{kmsg.Produce}, err: kerr.NotEnoughReplicas, mayPass: true, details: replicas,
		what:   "a producer with acks=all keeps being refused, because a partition has too few in-sync replicas",
		remedy: "bring its other brokers back, or lower min.insync.replicas",
	},
	{
		requests: []kmsg.Key{kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetCommit}, err: kerr.UnknownTopicOrPartition, mayPass: true,
		applies: hasTopic, details: partitionCount,
		what:   "a client keeps asking for a partition that does not exist",
		remedy: "correct its number, which counts from 0, or create the topic with more partitions",
	},
	{
		requests: []kmsg.Key{kmsg.Metadata}, err: kerr.LeaderNotAvailable, mayPass: true, details: replicas,
		what:   "a client keeps finding a partition without a leader",
		remedy: "bring back all brokers that were last in sync, or elect an unclean leader if it has more than one replica",
	},
	{
		requests: []kmsg.Key{kmsg.FindCoordinator}, err: kerr.CoordinatorNotAvailable, mayPass: true, applies: lacksInternalTopic,
		what:   "a client gets no coordinator, because its internal topic cannot be created",
		remedy: "start more brokers, or lower offsets.topic.replication.factor or transaction.state.log.replication.factor",
	},
	{
		requests: append([]kmsg.Key{kmsg.FindCoordinator, kmsg.SyncGroup, kmsg.OffsetCommit}, heartbeats...), err: kerr.CoordinatorNotAvailable, mayPass: true,
		what:   "a client's coordinator stays unavailable, because its partition of an internal topic has no leader or too few in-sync replicas",
		remedy: "bring the other brokers back",
	},
	{
		requests: []kmsg.Key{kmsg.Fetch}, err: kerr.OffsetOutOfRange, mayPass: true,
		what:   "a consumer keeps fetching from an offset that its partition does not have",
		remedy: "set auto.offset.reset, or move the consumer to an offset that exists",
	},
	{
		requests: []kmsg.Key{kmsg.OffsetFetch}, err: kerr.UnstableOffsetCommit, mayPass: true,
		what:   "a consumer cannot start, because an open transaction has offsets of its group",
		remedy: "commit or abort that transaction, start its producer again, or wait for its transaction.timeout.ms",
	},
	{
		requests: []kmsg.Key{kmsg.OffsetCommit}, err: kerr.UnknownMemberID, mayPass: true, applies: commitsWithoutJoining,
		what:   "a consumer that assigns partitions to itself keeps failing to commit, because its group has members",
		remedy: "use another group.id",
	},
}

func lacksSASL(r *broker.Request, _ failure) bool {
	return slices.ContainsFunc(r.Broker.Config.Listeners, func(l broker.Listener) bool { return l.Name == r.Listener && !l.Protocol.SASL() })
}

// isJoining leaves out the members of a group that has been deleted or converted.
func isJoining(r *broker.Request, _ failure) bool {
	switch q := r.Body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.MemberEpoch == 0
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.MemberEpoch == 0
	case *kmsg.StreamsGroupHeartbeatRequest:
		return q.MemberEpoch == 0
	}
	return false
}

func commitsWithoutJoining(r *broker.Request, _ failure) bool {
	return r.Body.(*kmsg.OffsetCommitRequest).Generation < 0
}

func lacksInternalTopic(r *broker.Request, _ failure) bool {
	byType := map[int8]string{0: broker.ConsumerOffsets, 1: broker.TransactionState}
	topic, isKnown := byType[r.Body.(*kmsg.FindCoordinatorRequest).CoordinatorType]
	return isKnown && r.Broker.Image().Topics.Get(topic) == nil
}

func hasTopic(r *broker.Request, f failure) bool { return r.Broker.Image().Topics.Get(f.topic) != nil }

func assignors(r *broker.Request, _ failure) []any {
	q := r.Body.(*kmsg.JoinGroupRequest)
	var names list
	for _, p := range q.Protocols {
		names.add(p.Name)
	}
	return []any{"protocolType", Text(q.ProtocolType), "assignors", names.String()}
}

func sessionTimeouts(r *broker.Request, _ failure) []any {
	s := &r.Broker.Settings
	return []any{"timeoutMs", r.Body.(*kmsg.JoinGroupRequest).SessionTimeoutMillis, "minMs", s.GroupMinSessionTimeoutMs, "maxMs", s.GroupMaxSessionTimeoutMs}
}

func transactionTimeouts(r *broker.Request, _ failure) []any {
	return []any{"timeoutMs", r.Body.(*kmsg.InitProducerIDRequest).TransactionTimeoutMillis, "maxMs", r.Broker.Settings.TransactionMaxTimeoutMs}
}

func replicas(r *broker.Request, f failure) []any {
	p := f.partitionIn(r.Broker.Image())
	if p == nil {
		return nil
	}
	return []any{"replicas", p.Replicas, "isr", p.ISR}
}

func partitionCount(r *broker.Request, f failure) []any {
	t := r.Broker.Image().Topics.Get(f.topic)
	if t == nil {
		return nil
	}
	return []any{"partitions", len(t.Partitions)}
}
