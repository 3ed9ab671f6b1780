package broker

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/faults"
	"github.com/minikafka/minikafka/server/internal/share"
)

// Refuse returns an error with a message for the client.
func Refuse(sentinel error, message string) error {
	return &election.Error{Err: sentinel, Message: message}
}

// errorMappings are the codes of the errors that the layers below return.
var errorMappings = []struct {
	err  error
	code *kerr.Error
}{
	{replication.ErrNotLeader, kerr.NotLeaderForPartition},
	{replication.ErrNotHosted, kerr.NotLeaderForPartition},
	{replication.ErrOffline, kerr.KafkaStorageError},
	{replication.ErrNotEnoughReplicas, kerr.NotEnoughReplicas},
	{replication.ErrNotEnoughReplicasAfterAppend, kerr.NotEnoughReplicasAfterAppend},
	{replication.ErrFencedEpoch, kerr.FencedLeaderEpoch},
	{replication.ErrUnknownEpoch, kerr.UnknownLeaderEpoch},
	{replication.ErrOffsetOutOfRange, kerr.OffsetOutOfRange},
	{replication.ErrOffsetNotAvailable, kerr.OffsetNotAvailable},
	{replication.ErrDeleted, kerr.UnknownTopicOrPartition},
	{replication.ErrTimedOut, kerr.RequestTimedOut},

	{log.ErrInvalidRecord, kerr.InvalidRecord},
	{log.ErrCorruptMessage, kerr.CorruptMessage},
	{log.ErrMessageTooLarge, kerr.MessageTooLarge},
	{log.ErrInvalidTimestamp, kerr.InvalidTimestamp},
	{log.ErrRecordListTooLarge, kerr.RecordListTooLarge},
	{log.ErrUnsupportedCodec, kerr.UnsupportedCompressionType},
	{log.ErrUndecodableRecords, kerr.UnknownServerError},
	{log.ErrWholeRequestCorrupt, kerr.CorruptMessage},
	{log.ErrOutOfOrderSequence, kerr.OutOfOrderSequenceNumber},
	{log.ErrInvalidProducerEpoch, kerr.InvalidProducerEpoch},
	{log.ErrInvalidTxnState, kerr.InvalidTxnState},
	{log.ErrCoordinatorFenced, kerr.TransactionCoordinatorFenced},
	{log.ErrOffsetOutOfRange, kerr.OffsetOutOfRange},
	{log.ErrClosed, kerr.KafkaStorageError},
	{log.ErrCorruptFile, kerr.KafkaStorageError},
	{log.ErrDisk, kerr.KafkaStorageError},

	{election.ErrInvalidRequest, kerr.InvalidRequest},
	{election.ErrInvalidTopic, kerr.InvalidTopicException},
	{election.ErrTopicExists, kerr.TopicAlreadyExists},
	{election.ErrUnknownTopicOrPartition, kerr.UnknownTopicOrPartition},
	{election.ErrUnknownTopicID, kerr.UnknownTopicID},
	{election.ErrInvalidPartitions, kerr.InvalidPartitions},
	{election.ErrInvalidReplicationFactor, kerr.InvalidReplicationFactor},
	{election.ErrInvalidAssignment, kerr.InvalidReplicaAssignment},
	{election.ErrInvalidConfig, kerr.InvalidConfig},
	{election.ErrTopicDeletionDisabled, kerr.TopicDeletionDisabled},
	{election.ErrElectionNotNeeded, kerr.ElectionNotNeeded},
	{election.ErrPreferredNotAvailable, kerr.PreferredLeaderNotAvailable},
	{election.ErrEligibleNotAvailable, kerr.EligibleLeadersNotAvailable},
	{election.ErrNoReassignment, kerr.NoReassignmentInProgress},
	{election.ErrNotController, kerr.NotController},
	{election.ErrTimedOut, kerr.RequestTimedOut},
	{election.ErrStaleBrokerEpoch, kerr.StaleBrokerEpoch},
	{election.ErrDuplicateRegistration, kerr.DuplicateBrokerRegistration},
	{election.ErrFencedLeaderEpoch, kerr.FencedLeaderEpoch},
	{election.ErrInvalidUpdateVersion, kerr.InvalidUpdateVersion},
	{election.ErrIneligibleReplica, kerr.IneligibleReplica},
	{election.ErrNewLeaderElected, kerr.NewLeaderElected},
	{election.ErrBrokerNotRegistered, kerr.BrokerIDNotRegistered},
	{election.ErrPolicyViolation, kerr.PolicyViolation},

	{share.ErrRecordState, kerr.InvalidRecordState},
	{share.ErrRequest, kerr.InvalidRequest},
	{share.ErrSessionNotFound, kerr.ShareSessionNotFound},
	{share.ErrSessionEpoch, kerr.InvalidShareSessionEpoch},
	{share.ErrSessionLimit, &kerr.Error{Message: "SHARE_SESSION_LIMIT_REACHED", Code: faults.ShareSessionLimitReached}},

	{context.DeadlineExceeded, kerr.RequestTimedOut},
}

// ErrorCode returns Kafka's code of an error (Errors.forException): 0 for nil, and
// UNKNOWN_SERVER_ERROR for an error that is neither kerr's nor in the table.
func ErrorCode(err error) int16 {
	if err == nil {
		return 0
	}
	if k, ok := errors.AsType[*kerr.Error](err); ok {
		return k.Code
	}
	for _, m := range errorMappings {
		if errors.Is(err, m.err) {
			return m.code.Code
		}
	}
	return kerr.UnknownServerError.Code
}

// ErrorMessage returns the message that clients get with the code. It is nil unless the error
// was made with one, as by [Refuse].
func ErrorMessage(err error) *string {
	if refused, ok := errors.AsType[*election.Error](err); ok && refused.Message != "" {
		return &refused.Message
	}
	return nil
}
