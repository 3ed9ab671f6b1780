package replication

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/log"
)

// Assignment is the metadata of one partition that a broker hosts.
type Assignment struct {
	ID             log.PartitionID
	Topic          string
	Replicas       []int32
	ISR            []int32
	ELR            []int32 // eligible leader replicas; only the Witness needs them
	Leader         int32   // -1: none
	LeaderEpoch    int32
	PartitionEpoch int32
	// Unclean is set if the leader was elected though it was not in sync, and may lack
	// committed records (LeaderRecoveryState).
	Unclean  bool
	Settings Settings
}

// Settings are the topic configs that replication uses.
type Settings struct {
	MinInsyncReplicas int   // min.insync.replicas, which may exceed the number of replicas
	FlushMessages     int64 // flush.messages, 0: never
	FlushMs           int64 // flush.ms, 0: never
	// StrictMinISR makes acks=all need MinInsyncReplicas even if there are fewer replicas, as before Kafka 3.7.
	StrictMinISR bool
	// LeaderThrottle limits what this replica sends, FollowerThrottle what it copies.
	LeaderThrottle, FollowerThrottle Throttle
}

// Members describes the cluster's brokers.
type Members interface {
	// Member returns a broker's epoch, -1 if it is unknown. eligible is false for a
	// broker that is fenced or in controlled shutdown.
	Member(broker int32) (epoch int64, eligible bool)
	// Brokers returns the ids of all brokers, including fenced ones.
	Brokers() []int32
}

// ISRChanger sends ISR changes to the controller.
type ISRChanger interface {
	// AlterISR returns the partition's committed state, or ErrISRRefused or
	// ErrISRSuperseded; any other error is retried.
	AlterISR(ctx context.Context, c ISRChange) (ISRState, error)
	// ReportOffline reports that the partition's store has failed on this broker.
	ReportOffline(ctx context.Context, id log.PartitionID) error
}

// ISRChange is a leader's proposal.
type ISRChange struct {
	ID             log.PartitionID
	LeaderEpoch    int32
	PartitionEpoch int32
	ISR            []ISRMember
}

// ISRMember is a member with the broker epoch of its last answer, -1 if there was none.
type ISRMember struct {
	Broker int32
	Epoch  int64
}

// ISRState is a partition's committed state.
type ISRState struct {
	ISR            []int32
	ELR            []int32
	LeaderEpoch    int32
	PartitionEpoch int32
}

// Timing holds replication's timers.
type Timing struct {
	// LagTime is replica.lag.time.max.ms; the ISR is checked at least every half of it.
	LagTime time.Duration
	// LagNeedsFault keeps followers in the ISR, however far they lag, unless a fault holds them back.
	// It needs ManagerConfig.Fabric.
	LagNeedsFault bool
	// RetryISR is the wait before an ISR change is tried again after an error.
	RetryISR time.Duration
	// CheckpointInterval is replica.high.watermark.checkpoint.interval.ms.
	CheckpointInterval time.Duration
}
