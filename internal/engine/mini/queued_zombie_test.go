package mini_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// A zombie sends offsets while the marker that fences it is queued. The writes behind them succeed.
func TestQueuedZombieIsRefusedAlone(t *testing.T) {
	forEachVersion(t, func(s queueStage, bumping bool) {
		zombie, other := s.producer("a", bumping), s.producer("b", bumping)
		s.must(zombie.sendOffset(5), other.sendOffset(7))
		held := s.holdOffsets()
		successor := *zombie
		if err := s.start(successor.init)(); !errors.Is(err, kerr.ConcurrentTransactions) {
			s.t.Fatalf("the successor: %v", err)
		}
		late := s.start(func() error { return zombie.sendOffsetOnly(6) })
		s.must(other.end(true), s.commitOffset("plain", 2), held())
		if err := late(); !errors.Is(err, kerr.InvalidProducerEpoch) {
			s.t.Errorf("the zombie: %v", err)
		}
		s.pass(time.Minute)
		s.wantState("b", "CompleteCommit")
		s.wantOffset("a", -1)
		s.wantOffset("b", 7)
	})
}
