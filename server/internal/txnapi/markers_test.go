package txnapi

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestMarkerResults(t *testing.T) {
	t.Parallel()
	for want, codes := range map[markerResult][]int16{
		markerWritten: {0, kerr.UnsupportedForMessageFormat.Code, kerr.UnsupportedVersion.Code},
		markerRetriable: {
			kerr.UnknownTopicOrPartition.Code, kerr.NotLeaderForPartition.Code, kerr.NotEnoughReplicas.Code,
			kerr.NotEnoughReplicasAfterAppend.Code, kerr.RequestTimedOut.Code, kerr.KafkaStorageError.Code,
		},
		markerFenced: {kerr.InvalidProducerEpoch.Code, kerr.TransactionCoordinatorFenced.Code},
		markerRefused: {
			kerr.CorruptMessage.Code, kerr.MessageTooLarge.Code, kerr.RecordListTooLarge.Code, kerr.InvalidRequiredAcks.Code,
			kerr.UnknownServerError.Code, kerr.InvalidTxnState.Code,
		},
	} {
		for _, code := range codes {
			if got := markerResultOf(kerr.ErrorForCode(code)); got != want {
				t.Errorf("%v: %d, want %d", kerr.ErrorForCode(code), got, want)
			}
		}
	}
}
