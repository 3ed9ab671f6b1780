package cluster

// PartitionState is a partition in the newest metadata, and the log of each replica.
type PartitionState struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Leader is -1 if there is none. It may be a broker that has just crashed.
	Leader         int32   `json:"leader"`
	LeaderEpoch    int32   `json:"leader_epoch"`
	PartitionEpoch int32   `json:"partition_epoch"`
	Replicas       []int32 `json:"replicas"`
	ISR            []int32 `json:"isr"`
	// ELR and LastKnownELR are the eligible leader replicas of KIP-966.
	ELR          []int32 `json:"elr,omitempty"`
	LastKnownELR []int32 `json:"last_known_elr,omitempty"`
	// HighWatermark and LogStart are the leader's; -1 without a leader.
	HighWatermark int64 `json:"high_watermark"`
	LogStart      int64 `json:"log_start"`
	// Logs are the logs of the replicas, in the order of Replicas.
	Logs []ReplicaState `json:"logs"`
	// Held reports whether HoldReplication is in force.
	Held bool `json:"held,omitempty"`
	// MinISR is the number of in-sync replicas that acks=all needs, or 0 if it is unknown. It is min.insync.replicas,
	// but since Kafka 3.7 no more than the number of replicas.
	MinISR int `json:"min_isr"`
	// Unreadable counts the offsets that stay above the high watermark, because too few replicas are in sync.
	Unreadable int64 `json:"unreadable,omitempty"`
	// Trouble is a sentence for a partition without a leader or below MinISR. It says what fails, and what repairs it.
	Trouble string `json:"trouble,omitempty"`
}

// ReplicaState is the log of one replica. Its offsets are -1 if the broker is down or
// does not have the replica yet.
type ReplicaState struct {
	Broker        int32 `json:"broker"`
	Leading       bool  `json:"leading"`
	LogStart      int64 `json:"log_start"`
	LogEnd        int64 `json:"log_end"`
	HighWatermark int64 `json:"high_watermark"`
}

// Log is the log of the replica on a broker.
func (s PartitionState) Log(broker int32) ReplicaState {
	for _, l := range s.Logs {
		if l.Broker == broker {
			return l
		}
	}
	return ReplicaState{Broker: broker, LogStart: -1, LogEnd: -1, HighWatermark: -1}
}
