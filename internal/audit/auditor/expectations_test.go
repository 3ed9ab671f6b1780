package auditor

import (
	"errors"
	"testing"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

func TestExpectationNeedsATopic(t *testing.T) {
	t.Parallel()
	if err := NewLedger().Expect(Expectation{Count: 1}); !errors.Is(err, ErrExpectation) {
		t.Errorf("got %v, want %v", err, ErrExpectation)
	}
}

func TestExpectationBeginsAtTheEndOfTheLog(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ steps, log string }{
		"a record has got no response": {"send a stored=unseen response=none", "a=1"},
		"the topic is created again":   {"send a, recreate the topic", ""},
	} {
		replica := replicaOf(t, row.log)
		afterSteps(t, row.steps, func(t *testing.T, s *scene) {
			fromNow := s.ledger.FromNow(func(int32, string, int32) *log.Partition { return replica })
			if r := s.ledger.ReportExpecting(s, fromNow(Expectation{Topic: topicName(0)})); r.Count(audit.Extra) > 0 {
				t.Errorf("%s: an earlier record is extra:\n%v", name, r)
			}
		})
	}
}

func TestTooManyExtraRecordsAreOnlyCounted(t *testing.T) {
	t.Parallel()
	full := tally{evidence: NewLedger().newEvidence("orders", nil, newDraft()), extra: make([]audit.Finding, untracedKept)}
	full.see(&resolvedAttempt{attempt: &attempt{batch: batchAt(t, "a=1", 0)}, partition: &partitionEvidence{}})
	if full.others != 1 || len(full.extra) != untracedKept {
		t.Errorf("%d records are counted and %d are named, want 1 and %d", full.others, len(full.extra), untracedKept)
	}
}

func TestExpectationBeginsInTheLogOfTheLatestLeader(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	logs := []*log.Partition{replicaOf(t, "a=1 b=1"), replicaOf(t, "a=1")}
	for epoch, stored := range logs {
		s.lead(int32(epoch)+1, 0)
		lookups := 0
		for range 2 {
			fromNow := s.FromNow(func(int32, string, int32) *log.Partition {
				lookups++
				return stored
			})
			if got := fromNow(Expectation{}).start.end(s.id).offset; got != stored.LogEndOffset() || lookups != 1 {
				t.Errorf("the expectation begins at offset %d after %d lookups, want %d after one", got, lookups, stored.LogEndOffset())
			}
		}
	}
}

func TestEndIsLookedUpAgainOnlyAfterItHasMoved(t *testing.T) {
	t.Parallel()
	s, stored := newFakePartition(t), replicaOf(t, "a=1")
	s.lead(1, 0)
	lookups := 0
	wantEnd := func(offset int64, wantLookups int) {
		t.Helper()
		fromNow := s.FromNow(func(int32, string, int32) *log.Partition {
			lookups++
			return stored
		})
		if got := fromNow(Expectation{}).start.end(s.id).offset; got != offset || lookups != wantLookups {
			t.Errorf("the expectation begins at offset %d after %d lookups, want %d after %d", got, lookups, offset, wantLookups)
		}
	}
	wantEnd(1, 1)
	for next := int64(1); next < 3; next++ { // The ledger hears nothing of these records.
		if err := stored.Append([]log.Entry{{Index: uint64(next + 1), Term: 1, Kind: log.KindStub, Base: next, Last: next}}, false); err != nil {
			t.Fatal(err)
		}
		wantEnd(next+1, int(next+1))
		wantEnd(next+1, int(next+1))
	}
	s.NodeChanged(0, Running) // A broker that has restarted has another log.
	wantEnd(3, 4)
}
