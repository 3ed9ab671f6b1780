package acls

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/faults"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// need is an operation that a client must be allowed to use what a request names.
type need struct {
	of faults.Kind
	op kmsg.ACLOperation
}

const (
	topic, group, txn = faults.Topic, faults.Group, faults.TransactionalID
	// Both need an operation on the cluster.
	other, cluster = faults.Other, faults.Whole

	read            = kmsg.ACLOperationRead
	write           = kmsg.ACLOperationWrite
	create          = kmsg.ACLOperationCreate
	remove          = kmsg.ACLOperationDelete
	alter           = kmsg.ACLOperationAlter
	describe        = kmsg.ACLOperationDescribe
	clusterAction   = kmsg.ACLOperationClusterAction // what brokers do
	alterConfigs    = kmsg.ACLOperationAlterConfigs
	describeConfigs = kmsg.ACLOperationDescribeConfigs
)

// needs says what each request needs, in the order in which Kafka looks (KafkaApis,
// ControllerApis). Requests that are missing here need the right to alter the cluster.
var needs = map[kmsg.Key][]need{
	kmsg.ApiVersions:             {},
	kmsg.SASLHandshake:           {},
	kmsg.SASLAuthenticate:        {},
	kmsg.DescribeCluster:         {},
	kmsg.ListGroups:              {}, // the answer depends on the client's rights
	kmsg.ListTransactions:        {}, // as above
	kmsg.DescribeTopicPartitions: {}, // as above, and so do its pages
	kmsg.CreateDelegationToken:   {}, // everyone has tokens
	kmsg.RenewDelegationToken:    {},
	kmsg.ExpireDelegationToken:   {},
	kmsg.DescribeDelegationToken: {},

	kmsg.Produce:              {{txn, write}, {topic, write}},
	kmsg.Fetch:                {{topic, read}},
	kmsg.ListOffsets:          {{topic, describe}},
	kmsg.OffsetForLeaderEpoch: {{topic, describe}},
	kmsg.DeleteRecords:        {{topic, remove}},
	kmsg.DescribeProducers:    {{topic, read}},
	kmsg.DescribeLogDirs:      {{cluster, describe}},

	kmsg.InitProducerID:       {{txn, write}},
	kmsg.AddPartitionsToTxn:   {{txn, write}, {topic, write}},
	kmsg.AddOffsetsToTxn:      {{txn, write}, {group, read}},
	kmsg.TxnOffsetCommit:      {{txn, write}, {group, read}, {topic, read}},
	kmsg.EndTxn:               {{txn, write}},
	kmsg.DescribeTransactions: {{txn, describe}},

	kmsg.FindCoordinator:         {{group, describe}, {txn, describe}, {other, clusterAction}},
	kmsg.JoinGroup:               {{group, read}},
	kmsg.SyncGroup:               {{group, read}},
	kmsg.Heartbeat:               {{group, read}},
	kmsg.LeaveGroup:              {{group, read}},
	kmsg.ConsumerGroupHeartbeat:  {{group, read}},
	kmsg.OffsetCommit:            {{group, read}, {topic, read}},
	kmsg.OffsetFetch:             {{group, describe}, {topic, describe}},
	kmsg.OffsetDelete:            {{group, remove}, {topic, read}},
	kmsg.DescribeGroups:          {{group, describe}},
	kmsg.ConsumerGroupDescribe:   {{group, describe}},
	kmsg.DeleteGroups:            {{group, remove}},
	kmsg.ShareGroupHeartbeat:     {{group, read}},
	kmsg.ShareGroupDescribe:      {{group, describe}},
	kmsg.ShareFetch:              {{group, read}, {topic, read}},
	kmsg.ShareAcknowledge:        {{group, read}, {topic, read}},
	kmsg.AlterShareGroupOffsets:  {{group, read}, {topic, read}},
	kmsg.DeleteShareGroupOffsets: {{group, remove}, {topic, read}},

	kmsg.StreamsGroupHeartbeat: {{group, read}},
	kmsg.StreamsGroupDescribe:  {{group, describe}},

	kmsg.StreamsGroupTopologyDescriptionUpdate: {{group, read}},

	kmsg.DescribeShareGroupOffsets:  {{group, describe}, {topic, describe}},
	kmsg.InitializeShareGroupState:  {{cluster, clusterAction}},
	kmsg.ReadShareGroupState:        {{cluster, clusterAction}},
	kmsg.WriteShareGroupState:       {{cluster, clusterAction}},
	kmsg.DeleteShareGroupState:      {{cluster, clusterAction}},
	kmsg.ReadShareGroupStateSummary: {{cluster, clusterAction}},

	kmsg.Metadata:                     {{topic, describe}},
	kmsg.CreateTopics:                 {{topic, create}},
	kmsg.DeleteTopics:                 {{topic, remove}},
	kmsg.CreatePartitions:             {{topic, alter}},
	kmsg.DescribeConfigs:              {{topic, describeConfigs}, {group, describeConfigs}, {other, describeConfigs}},
	kmsg.AlterConfigs:                 {{topic, alterConfigs}, {group, alterConfigs}, {other, alterConfigs}},
	kmsg.IncrementalAlterConfigs:      {{topic, alterConfigs}, {group, alterConfigs}, {other, alterConfigs}},
	kmsg.ListConfigResources:          {{cluster, describeConfigs}},
	kmsg.ListPartitionReassignments:   {{cluster, describe}},
	kmsg.DescribeQuorum:               {{cluster, describe}},
	kmsg.DescribeACLs:                 {{cluster, describe}},
	kmsg.DescribeClientQuotas:         {{cluster, describeConfigs}},
	kmsg.DescribeUserSCRAMCredentials: {{cluster, describe}},
	kmsg.AlterClientQuotas:            {{cluster, alterConfigs}},
}

// instead are operations on the cluster that replace what a request needs otherwise.
var instead = map[kmsg.Key]kmsg.ACLOperation{
	kmsg.CreateTopics: create, kmsg.DeleteTopics: remove, kmsg.OffsetForLeaderEpoch: clusterAction, kmsg.WriteTxnMarkers: clusterAction,
}

// shareCoordinator is the type of coordinators that only brokers look for.
const shareCoordinator = 2

// needsOf returns what a request needs, which depends on more than its key.
func needsOf(q kmsg.Request) []need {
	all, ok := needs[kmsg.Key(q.Key())]
	if !ok {
		return []need{{cluster, alter}}
	}
	switch q := q.(type) {
	case *kmsg.ProduceRequest:
		switch {
		case !transactional(q):
			return all[1:]
		case q.TransactionID == nil:
			return nil // the handler refuses it
		}
	case *kmsg.FetchRequest:
		if fromReplica(q) {
			return nil // see checks
		}
	case *kmsg.FindCoordinatorRequest:
		if q.CoordinatorType != shareCoordinator || q.Version < 6 {
			return all[:2]
		}
	case *kmsg.AddPartitionsToTxnRequest:
		if q.Version >= 4 { // from other brokers
			return []need{{cluster, clusterAction}}
		}
	}
	return all
}

// checks are what the client needs for a request.
func (c *client) checks(q kmsg.Request) []faults.Check {
	if op := instead[kmsg.Key(q.Key())]; op != 0 && c.mayCluster(op) {
		return nil
	}
	refused := false
	var checks []faults.Check
	for _, n := range needsOf(q) {
		checks = append(checks, faults.Check{
			Of: n.of, Error: kinds[n.of].err.Code,
			Denied: func(name string) bool {
				denied := c.lacks(n.of, n.op, name)
				refused = refused || denied
				return denied
			},
		})
	}
	whole := func(err *kerr.Error, denied func() bool) {
		checks = append(checks, faults.Check{Error: err.Code, Denied: func(string) bool { return denied() }})
	}
	switch q := q.(type) {
	case *kmsg.FetchRequest: // replicas read above the high watermark
		whole(kerr.TopicAuthorizationFailed, func() bool { return fromReplica(q) && c.lacks(cluster, clusterAction, "") })
	case *kmsg.InitProducerIDRequest:
		whole(kerr.ClusterAuthorizationFailed, func() bool {
			return q.TransactionalID == nil && !c.mayWriteSomewhere() && c.lacks(cluster, kmsg.ACLOperationIdempotentWrite, "")
		})
	case *kmsg.AddPartitionsToTxnRequest: // adds all partitions or none
		whole(kerr.OperationNotAttempted, func() bool { return refused })
	case *kmsg.ConsumerGroupHeartbeatRequest, *kmsg.ShareGroupHeartbeatRequest, *kmsg.StreamsGroupHeartbeatRequest:
		whole(kerr.TopicAuthorizationFailed, func() bool {
			return slices.ContainsFunc(subscribed(q), func(name string) bool { return c.lacks(topic, describe, name) })
		})
	case *kmsg.MetadataRequest:
		checks = append(checks, faults.Check{Of: topic, Error: kerr.TopicAuthorizationFailed.Code, Denied: func(name string) bool {
			return c.creates(q, name) && !c.mayCluster(create) && c.lacks(topic, create, name)
		}})
	}
	return checks
}

// fromReplica reports whether a fetch names a replica.
func fromReplica(q *kmsg.FetchRequest) bool {
	if q.Version >= 15 {
		return q.ReplicaState.ID >= 0
	}
	return q.ReplicaID >= 0
}

// subscribed returns the topics of a member of a group.
func subscribed(heartbeat kmsg.Request) []string {
	switch q := heartbeat.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.SubscribedTopicNames
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.SubscribedTopicNames
	case *kmsg.StreamsGroupHeartbeatRequest:
		if q.Topology != nil {
			return groups.StreamsTopics(q.Topology)
		}
	}
	return nil
}

func (c *client) mayDescribeAll(topics []string) bool {
	return !slices.ContainsFunc(topics, func(name string) bool { return !c.mayUse(topic, describe, name) })
}

// creates reports whether a request creates the topic if it is allowed to.
func (c *client) creates(q *kmsg.MetadataRequest, name string) bool {
	m := c.broker.Image()
	return m.Topics.Get(name) == nil && (q.Version < 4 || q.AllowAutoTopicCreation) && c.broker.Values(m).Bool("auto.create.topics.enable")
}

// transactional reports whether a request has a transactional batch.
func transactional(q *kmsg.ProduceRequest) bool {
	return slices.ContainsFunc(q.Topics, func(t kmsg.ProduceRequestTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p kmsg.ProduceRequestTopicPartition) bool {
			b, err := log.SplitProduced(p.Records)
			return err == nil && b.Transactional()
		})
	})
}

// kinds are the resources that needs are about, and the errors of those who lack them.
var kinds = map[faults.Kind]struct {
	resource kmsg.ACLResourceType
	err      *kerr.Error
}{
	topic:   {kmsg.ACLResourceTypeTopic, kerr.TopicAuthorizationFailed},
	group:   {kmsg.ACLResourceTypeGroup, kerr.GroupAuthorizationFailed},
	txn:     {kmsg.ACLResourceTypeTransactionalId, kerr.TransactionalIDAuthorizationFailed},
	other:   {kmsg.ACLResourceTypeCluster, kerr.ClusterAuthorizationFailed},
	cluster: {kmsg.ACLResourceTypeCluster, kerr.ClusterAuthorizationFailed},
}

func (c *client) mayUse(of faults.Kind, op kmsg.ACLOperation, name string) bool {
	return c.may(op, kinds[of].resource, resourceName(of, name))
}

// resourceName returns the name by which ACLs know what a request names.
func resourceName(of faults.Kind, name string) string {
	if of == other || of == cluster {
		return election.ClusterResource
	}
	return name
}

func (c *client) mayCluster(op kmsg.ACLOperation) bool { return c.mayUse(cluster, op, "") }
