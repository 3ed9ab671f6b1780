package mini_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Offsets that arrive behind a queued abort marker would open a transaction that nobody ends, and
// the producer's next commit would commit them.
func TestQueuedMarkerRefusesLateOffsets(t *testing.T) {
	onQueueStage(t, func(s queueStage) {
		p := s.producer("a", false)
		s.must(s.commitOffset("a", 1), p.sendOffset(5))
		held := s.holdOffsets()
		s.must(s.start(func() error { return p.end(false) })())
		if err := p.sendOffsetOnly(9); !errors.Is(err, kerr.InvalidTxnState) {
			t.Errorf("the late offsets: %v", err)
		}
		s.must(held())
		s.pass(time.Minute)
		s.wantOffset("a", 1)
		s.must(p.addOffsets(), p.end(true))
		s.pass(time.Minute)
		s.wantOffset("a", 1)
	})
}

// Two requests share a verification. The first one uses it up, and the second is in its transaction.
func TestQueuedOffsetsShareAVerification(t *testing.T) {
	forEachVersion(t, func(s queueStage, bumping bool) {
		p := s.producer("a", bumping)
		s.must(p.addOffsets())
		s.Delay(s.Broker(offsetsBroker), s.Broker(transactionBroker), slowWrite, 0)
		first := s.start(func() error { return p.sendOffsetOnly(5) })
		s.must(p.sendOffsetOnly(6), first(), p.end(true))
		s.pass(time.Minute)
		s.wantOffset("a", 6)
	})
}
