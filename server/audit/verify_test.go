package audit

import (
	"testing"

	"github.com/minikafka/minikafka/log"
)

// Broker 0 loses its leadership, and gets it back before a proxy has noticed. So the proxy takes its next acknowledgement for
// one of epoch 0, which ends before that offset.
func TestProxyFindsARecordOfALaterEpoch(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// truncated is what broker 0 had at the same offset in epoch 0, or "".
		truncated string
		lost      bool
	}{
		"nothing is lost":            {},
		"its offset has a real loss": {truncated: "a lamp", lost: true},
	} {
		s := newFakePartition(t)
		s.Outside = true
		s.acks = 1
		s.produce(0, 0, -1, -1, log.Record{Value: []byte("a book")})
		if c.truncated != "" {
			s.produce(0, 0, -1, -1, log.Record{Value: []byte(c.truncated)})
			s.stored = s.stored[:1]
		}
		s.produce(0, 0, -1, -1, log.Record{Value: []byte("a desk")})
		s.lead(1, 1)
		if r := s.Report(s); (r.Count(Lost) > 0) != c.lost {
			t.Errorf("%s: %v", name, r)
		}
	}
}

// The proxy has guessed an epoch that ends within a batch, of which the log has nothing.
func TestProxyCountsALostBatchOnce(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	m.Outside = true
	m.produce(sentBatch{values: "a b c", fate: "acks=1"})
	m.stored[0] = nil
	(&fakePartition{Ledger: m.Ledger}).lead(1, 1)
	if r := m.Report(m); named(r) != "lost a b c" {
		t.Error(r)
	}
}
