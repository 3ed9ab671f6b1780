package mini_test

import (
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// The next coordinator repeats a marker that waits for a slow disk. The transaction is not
// complete before a marker is replicated: the partition's leader may crash.
func TestQueuedMarkerIsNotReplicated(t *testing.T) {
	onQueueStage(t, func(s queueStage) {
		p := s.producer("a", true)
		s.must(p.produce("committed"))
		s.Broker(offsetsBroker).Disk(minikafka.Disk{SlowWrites: slowWrite})
		s.must(p.end(true))
		s.reassign(transactionState, spareBroker)
		s.pass(slowWrite / 4)
		s.wantState("a", "PrepareCommit")
		s.Broker(offsetsBroker).Crash()
		s.reassign(transactionState, transactionBroker)
		s.pass(time.Minute)
		s.wantState("a", "CompleteCommit")
		s.must(p.produce("aborted"), p.end(false))
		s.pass(time.Second)
		if got := values(s.Records("t")); got != "committed" {
			t.Errorf("after the next transaction is aborted, read_committed gets %q", got)
		}
	})
}
