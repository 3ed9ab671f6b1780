package broker

import (
	"fmt"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// The internal topics.
const (
	ConsumerOffsets  = "__consumer_offsets"
	TransactionState = "__transaction_state"
	ShareGroupState  = "__share_group_state"
	// ClusterMetadata is the name of Kafka's metadata log. It is no topic here.
	ClusterMetadata = "__cluster_metadata"
)

// AdminClientID is the client id that may produce to internal topics
// (AdminUtils.ADMIN_CLIENT_ID).
const AdminClientID = "__admin_client"

// InternalTopic reports whether clients see the topic as internal (Topic.isInternal).
func InternalTopic(name string) bool {
	return name == ConsumerOffsets || name == TransactionState || name == ShareGroupState
}

// newAutoTopic describes a topic that the broker creates by itself
// (AutoTopicCreationManager.creatableTopic).
func newAutoTopic(v configs.BrokerValues, name string) election.NewTopic {
	t := election.NewTopic{Name: name, Partitions: -1, ReplicationFactor: -1}
	size := func(partitions, factor string) {
		t.Partitions, t.ReplicationFactor = int32(v.Int(partitions)), int16(v.Int(factor))
	}
	number := func(name string) string { return fmt.Sprint(v.Int(name)) }
	switch name {
	case ConsumerOffsets:
		size("offsets.topic.num.partitions", "offsets.topic.replication.factor")
		t.Configs = map[string]string{
			"cleanup.policy": "compact", "compression.type": "producer",
			"segment.bytes": number("offsets.topic.segment.bytes"),
		}
	case TransactionState:
		size("transaction.state.log.num.partitions", "transaction.state.log.replication.factor")
		t.Configs = map[string]string{
			"cleanup.policy": "compact", "compression.type": "uncompressed", "unclean.leader.election.enable": "false",
			"min.insync.replicas": number("transaction.state.log.min.isr"),
			"segment.bytes":       number("transaction.state.log.segment.bytes"),
		}
	case ShareGroupState:
		size("share.coordinator.state.topic.num.partitions", "share.coordinator.state.topic.replication.factor")
		t.Configs = map[string]string{
			"cleanup.policy": "delete", "compression.type": "producer", "retention.ms": "-1",
			"min.insync.replicas": number("share.coordinator.state.topic.min.isr"),
			"segment.bytes":       number("share.coordinator.state.topic.segment.bytes"),
		}
	}
	return t
}
