package election

import "github.com/minikafka/minikafka/log"

// Image is the cluster metadata after a command. It is immutable: it may be read
// without a lock, and images share their parts.
type Image struct {
	// Term and Index are the command's in the controller's log. A newer image has a
	// higher Index.
	Term, Index uint64
	ClusterID   string
	// Brokers are all registered brokers, including fenced ones.
	Brokers map[int32]*Broker
	Topics  Topics
	// ClusterConfigs are the dynamic configs of all brokers, BrokerConfigs those of
	// single brokers.
	ClusterConfigs map[string]string
	BrokerConfigs  map[int32]map[string]string
	// NamedConfigs are the configs of groups and client metrics subscriptions.
	NamedConfigs map[NamedResource]map[string]string
	// Credentials are the SCRAM credentials of users, by their names.
	Credentials map[string][]SCRAMCredential
	// Tokens are the delegation tokens by their ids.
	Tokens map[string]*DelegationToken
	ACLs   ACLs
	Quotas []Quota
	// Features are the finalized feature levels, by Kafka's names.
	Features map[string]int16
	// FeaturesEpoch is the index of the last change of Features.
	FeaturesEpoch int64
}

// Broker is a broker's registration (BrokerRegistration).
type Broker struct {
	ID          int32
	Epoch       int64 // the index of the registration in the controller's log
	Incarnation [16]byte
	Endpoints   []Endpoint
	Rack        string // "" means none
	// Fenced brokers lead nothing, are in no ISR, and clients do not see them.
	Fenced bool
	// ShuttingDown is set during a controlled shutdown.
	ShuttingDown bool
}

// Endpoint is the advertised address of one of a broker's listeners.
type Endpoint struct {
	Listener string
	Host     string
	Port     int32
}

// Alive reports whether the broker may lead and be in an ISR. A nil broker is not
// alive (ClusterControlManager.isActive).
func (b *Broker) Alive() bool { return b != nil && !b.Fenced && !b.ShuttingDown }

// Topic is one topic.
type Topic struct {
	ID         log.TopicID
	Name       string
	Partitions []*Partition
	Configs    map[string]string // topic-level overrides
}

// Partition is the state of a partition (PartitionRegistration).
type Partition struct {
	Replicas []int32
	ISR      []int32
	// ELR are the eligible leader replicas (KIP-966). LastKnownELR holds the last
	// leader of a partition without leader and ELR.
	ELR, LastKnownELR []int32
	Adding, Removing  []int32
	Leader            int32 // -1: none
	LeaderEpoch       int32
	PartitionEpoch    int32
	// Recovering is Kafka's LeaderRecoveryState RECOVERING.
	Recovering bool
}

// Partition returns a partition, or nil if it does not exist.
func (m *Image) Partition(id log.PartitionID) *Partition {
	t := m.Topics.ByID(id.Topic)
	if t == nil || id.Partition < 0 || int(id.Partition) >= len(t.Partitions) {
		return nil
	}
	return t.Partitions[id.Partition]
}

// TopicName returns the name of a topic, or "" if it does not exist.
func (m *Image) TopicName(id log.TopicID) string {
	if t := m.Topics.ByID(id); t != nil {
		return t.Name
	}
	return ""
}
