package mini_test

import (
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// The coordinator gets a new epoch while CompleteCommit is queued, and the append fails.
func TestQueuedCompletionInANewEpoch(t *testing.T) {
	forEachVersion(t, func(s queueStage, bumping bool) {
		p := s.producer("a", bumping)
		s.must(p.sendOffset(5))
		s.Delay(s.Broker(transactionBroker), s.Broker(offsetsBroker), slowWrite/5, 0)
		s.Broker(transactionBroker).Disk(minikafka.Disk{SlowWrites: slowWrite})
		s.must(p.end(true))
		other := stagedProducer{queueStage: s, name: "b"}
		held := s.start(other.init)
		s.pass(slowWrite / 2)
		s.reassign(transactionState, transactionBroker)
		_ = held() // It may have lost its coordinator.
		s.pass(time.Minute)
		s.wantState("a", "CompleteCommit")
		s.wantOffset("a", 5)
	})
}

// A coordinator gives up a marker that is too large, and tries again in its next epoch.
func TestNewEpochResumesTransactions(t *testing.T) {
	onQueueStage(t, func(s queueStage) {
		p := s.producer("a", true)
		s.must(p.produce("committed"))
		s.limitBatches("t", "10")
		s.must(p.end(true))
		s.pass(time.Second)
		s.limitBatches("t", "1000")
		s.wantState("a", "PrepareCommit")
		s.reassign(transactionState, transactionBroker)
		s.pass(time.Minute)
		s.wantState("a", "CompleteCommit")
	})
}
