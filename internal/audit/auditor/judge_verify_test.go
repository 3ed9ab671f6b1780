package auditor

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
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
		if r := s.Report(s); (r.Count(audit.Lost) > 0) != c.lost {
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

// With leader-epoch=0, the proxy has guessed an epoch that is over.
func TestProxyComparesOffsetsWithTheLog(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a record that seems lost is a second copy", "proxy, elect, send a response=none stored=unseen, send a leader-epoch=0 conn=2", "duplicated a", ""},
		{"a refused batch has no offsets", "proxy, send x y error=INVALID_RECORD, elect, send a leader-epoch=0", "abandoned x y", ""},
		{"both guesses for an offset are wrong", "proxy, send x leader-epoch=1, elect keep=0, send a leader-epoch=0", "lost x", ""},
		{"a record is found after others are forgotten", "proxy, bounds recent=1, send x, elect, send a leader-epoch=0", "?older records", ""},
		{"a clean topic loses a record", "proxy, bounds recent=1, configure clean=yes, send a, send b, elect keep=1", "lost b; ?older records", ""},
		{"an aborted record keeps its offset", "proxy, send a txn=7, commit error=PRODUCER_FENCED marker=abort, elect", "abandoned a", "offset 0"},
		{
			"a batch with a false duplicate is lost once",
			"proxy, send x, elect keep=0, send a b id=7 leader-epoch=0, send c d id=7 leader-epoch=0, elect log=former",
			"lost a b; lost c d", "",
		},
	})
}

// The first batch is lost, and the proxy takes the next one at its offset for one of the same epoch.
func TestProxySeesTwoBatchesAtOnePosition(t *testing.T) {
	t.Parallel()
	for _, producers := range [][2]string{{"acks=1", "acks=1"}, {"id=7", "id=8"}} {
		synctest.Test(t, func(t *testing.T) {
			s := newScene(t)
			for _, step := range []string{"proxy", "send a " + producers[0], "elect keep=0", "send b leader-epoch=0 " + producers[1]} {
				s.do(step)
			}
			r := s.report()
			if len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Cause, "became leader") {
				t.Errorf("with %v, want only a loss that the election has caused:\n%v", producers, r)
			}
			if got := named(r); !strings.HasPrefix(got, "lost a") || strings.Contains(got, "b") {
				t.Errorf("with %v, the report says %q, but only a is lost", producers, got)
			}
		})
	}
}

func TestProxyLooksForFailedRequests(t *testing.T) {
	t.Parallel()
	const unseen = " response=none stored=unseen"
	play(t, []situation{
		{"a refused attempt has not stored the copy", "proxy, send a ms=1 error=NOT_ENOUGH_REPLICAS, send a ms=1" + unseen, "unknown-stored a", "no response"},
		{"two attempts have stored two copies", "proxy, send a ms=1" + unseen + ", send a ms=1 conn=2" + unseen, "duplicated a; unknown-stored a", ""},
		{"an equal batch is forgotten", "proxy, bounds recent=1, send a ms=1, send a ms=1 response=none stored=no", "?some retries", ""},
		{"a refused batch leaves its sequence number", "proxy, send a id=7 error=INVALID_RECORD, send b id=7" + unseen, "abandoned a; unknown-stored b", ""},
		{
			"other records get the sequence number of a settled batch",
			"proxy, bounds recent=1, send a id=7 response=none stored=no, send b id=7 conn=2",
			"abandoned a", "",
		},
	})
}

// Only the log shows a proxy which attempts were stored, so forgotten records may also hide duplicates.
func TestProxyDoesNotJudgeForgottenAttempts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t)
		for _, step := range []string{"proxy", "bounds recent=1", "send a", "send b", "elect"} {
			s.do(step)
		}
		if r := s.report(); !omitsKind(r, audit.Duplicated, topicName(0)) {
			t.Errorf(`want a "Not judged" that stands for duplicates:\n%v`, r)
		}
	})
}
