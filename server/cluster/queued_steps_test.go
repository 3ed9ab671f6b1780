package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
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
