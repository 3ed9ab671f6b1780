package election

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/log"
)

// Command is a change of the metadata. The doc comment of each type names the result
// that [Client.Do] returns. A list of results is in the order of the request, with an
// error for each item; the error of Do is for the whole command.
type Command interface {
	// apply checks all rules and changes the edit. It does no I/O and reads no clock, so
	// that all controllers get the same result.
	apply(e *edit) (any, error)
}

// CreateTopics creates topics (RCM.createTopics). Result: []CreateTopicResult.
type CreateTopics struct {
	Topics       []NewTopic
	ValidateOnly bool
	// KeepExisting returns a topic that exists instead of an error: several brokers may
	// create the same topic at the same time.
	KeepExisting bool
	// IDs are the ids of the topics, chosen by [Client.Do]. If the command is sent again
	// after a controller crashed, they identify the topics that it has created already.
	IDs []log.TopicID
}

// NewTopic is a topic to create. -1 means the broker's default for Partitions and
// ReplicationFactor. Assignment, if not nil, holds the replicas of each partition.
type NewTopic struct {
	Name              string
	Partitions        int32
	ReplicationFactor int16
	Assignment        map[int32][]int32
	// DuplicatePartitions is set if the request assigned a partition twice.
	DuplicatePartitions bool
	Configs             map[string]string
}

// CreateTopicResult is the result for one topic.
type CreateTopicResult struct {
	Name              string
	ID                log.TopicID
	Partitions        int32
	ReplicationFactor int16
	Configs           map[string]string
	Err               error
	Index             uint64 // of the first image with the topic
}

// DeleteTopics deletes topics. Result: []TopicResult.
type DeleteTopics struct{ Topics []TopicRef }

// TopicRef names a topic by name, or by id when Name is "".
type TopicRef struct {
	Name string
	ID   log.TopicID
}

// TopicResult is the result for one topic.
type TopicResult struct {
	Name  string
	ID    log.TopicID
	Err   error
	Index uint64 // of the first image with the change
}

// CreatePartitions adds partitions up to Count. Result: []TopicResult.
type CreatePartitions struct {
	Topics       []MorePartitions
	ValidateOnly bool
}

// MorePartitions is a topic with its new number of partitions.
type MorePartitions struct {
	Name       string
	Count      int32
	Assignment [][]int32 // replicas of the new partitions; nil means automatic
}

// ConfigResource is a topic, a broker or a named resource.
type ConfigResource struct {
	Topic string
	// IsBroker selects the configs of Broker, or those of all brokers if Broker is -1.
	IsBroker bool
	Broker   int32
	Named    NamedResource // the sender validates its configs
}

// NamedResource is a group (Kind 32) or a client metrics subscription (Kind 16). Kind is
// numbered as in the protocol; 0 means none.
type NamedResource struct {
	Kind int8
	Name string
}

// MarshalText makes the resource a key in a snapshot.
func (r NamedResource) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d:%s", r.Kind, r.Name), nil
}

// UnmarshalText reads what MarshalText wrote.
func (r *NamedResource) UnmarshalText(text []byte) error {
	kind, name, _ := strings.Cut(string(text), ":")
	n, err := strconv.ParseInt(kind, 10, 8)
	if err != nil {
		return fmt.Errorf("%w: resource %q", errEntry, text)
	}
	*r = NamedResource{int8(n), name}
	return nil
}

// ConfigOp is an operation of IncrementalAlterConfigs, numbered as in the protocol.
type ConfigOp int8

// The operations.
const (
	OpSet ConfigOp = iota
	OpDelete
	OpAppend
	OpSubtract
)

// ConfigChange changes one config. Only OpDelete may have a nil Value.
type ConfigChange struct {
	Name  string
	Op    ConfigOp
	Value *string
}

// AlterConfigs changes the configs of each resource completely or not at all. Replace
// also deletes configs that are not named, as the legacy request AlterConfigs does.
// Result: []error.
type AlterConfigs struct {
	Resources    []ResourceChange
	Replace      bool
	ValidateOnly bool
}

// ResourceChange changes the configs of one resource.
type ResourceChange struct {
	Resource ConfigResource
	Changes  []ConfigChange
}

// ElectLeaders elects preferred leaders, or uncleanly (RCM.electLeaders). If Partitions
// is nil, it elects for all partitions that need it. Result: []ElectResult.
type ElectLeaders struct {
	Unclean    bool
	Partitions []PartitionRef
}

// PartitionRef names a partition by its topic's name.
type PartitionRef struct {
	Topic     string
	Partition int32
}

// ElectResult is the result for one partition.
type ElectResult struct {
	PartitionRef
	Err error
}

// AlterReassignments starts reassignments, or cancels those whose Replicas are nil.
// Result: []ElectResult.
type AlterReassignments struct {
	Partitions []Reassignment
	// AllowReplicationFactorChange is a field of version 1.
	AllowReplicationFactorChange bool
}

// Reassignment is a partition and its target replicas.
type Reassignment struct {
	PartitionRef
	Replicas []int32
	// NewEpoch raises the leader epoch even if nothing else changes. Kafka has no such request.
	NewEpoch bool `json:",omitempty"`
}

// AllocateProducerIDs leases a block of producer ids. Result: ProducerIDBlock.
type AllocateProducerIDs struct {
	Broker int32
	Epoch  int64
}

// ProducerIDBlock holds the ids from First to First+Count-1.
type ProducerIDBlock struct {
	First int64
	Count int64
}

// AlterPartition changes the ISR for a partition's leader (RCM.alterPartition). Result:
// AlterPartitionResult. ErrNewLeaderElected means that the change took effect, completed
// a reassignment, and so gave the partition another leader.
type AlterPartition struct {
	Broker         int32
	BrokerEpoch    int64
	Partition      log.PartitionID
	LeaderEpoch    int32
	PartitionEpoch int32
	NewISR         []ISRMember
	// Recovering means LeaderRecoveryState RECOVERING.
	Recovering bool
}

// ISRMember is a replica with the broker epoch of its last fetch, or -1 if unknown.
type ISRMember struct {
	ID    int32
	Epoch int64
}

// AlterPartitionResult is the partition after the change.
type AlterPartitionResult struct {
	Partition Partition
}

// ReportOffline reports replicas that a broker can no longer serve, because its disk
// fails. They join no ISR until the broker registers again or recovers. Result: nil.
type ReportOffline struct {
	Broker      int32
	BrokerEpoch int64
	Partitions  []log.PartitionID // nil means all
	// Recovered withdraws a report of all partitions: the disk hung and works again.
	Recovered bool
}

// UpdateFeatures changes finalized feature levels, all of them or none. If one is
// refused, Do returns its error. Result: map[string]error, nil for each feature.
type UpdateFeatures struct {
	Updates      []FeatureUpdate
	ValidateOnly bool
}

// FeatureUpdate is a feature's new level. UpgradeType is numbered as in the protocol.
type FeatureUpdate struct {
	Name        string
	Level       int16
	UpgradeType int8
}

// UnregisterBroker removes a registration. Result: nil.
type UnregisterBroker struct{ Broker int32 }
