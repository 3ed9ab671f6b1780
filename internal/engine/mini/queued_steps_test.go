package mini_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka"
)

// A decision that is too large for its log has not been made.
func TestStepThatIsNotStored(t *testing.T) {
	onQueueStage(t, func(s queueStage) {
		p := s.producer("a", true)
		s.must(p.produce("committed"))
		s.limitBatches(transactionState, "10")
		if err := p.end(true); !errors.Is(err, kerr.UnknownServerError) {
			t.Errorf("a commit that does not fit: %v", err)
		}
		s.limitBatches(transactionState, "1000")
		s.wantState("a", "Ongoing")
		s.must(p.end(true))
		s.pass(time.Minute)
		s.wantState("a", "CompleteCommit")
	})
}

// Producers that bump their epoch rely on the brokers to add partitions, as in Apache Kafka 4.4.0.
func TestPartitionsAreAddedWithoutVerification(t *testing.T) {
	onQueueStage(t, func(s queueStage) {
		p := s.producer("a", true)
		s.must(p.produce("committed"), p.sendOffset(5), p.end(true))
		s.pass(time.Second)
		s.wantOffset("a", 5)
		if got := values(s.Records("t")); got != "committed" {
			t.Errorf("read_committed gets %q", got)
		}
	}, minikafka.Config("transaction.partition.verification.enable", "false"))
}
