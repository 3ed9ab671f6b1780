package auditor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

func TestAcknowledgedOffsets(t *testing.T) {
	t.Parallel()
	// With ranges=1, the first four ranges are merged when the ninth begins.
	turns := strings.Repeat(", send x acks=1 client=x, send y acks=1 client=y", 3)
	play(t, []situation{
		{
			"a broker behind a proxy omits the marker between two transactions",
			"proxy, send a txn=7, commit marker=none, send b txn=7 seq=1, elect keep=0 unclean=yes",
			"lost a", "",
		},
		{
			"a retry is acknowledged next to a merged range",
			"bounds ranges=1, send a id=7, send b client=other, send c id=7 seq=1, send d id=7 seq=2 ms=5 error=REQUEST_TIMED_OUT stored=yes" + turns +
				", elect keep=4, send d id=7 seq=2 ms=5, elect keep=0 unclean=yes",
			"lost a b c; lost d; lost x x x; lost y y y", "",
		},
		{
			"the first producer of a merged range returns",
			"bounds ranges=1, send a, send b client=other, send c" + turns + ", elect keep=0 unclean=yes",
			"lost a b c; lost x x x; lost y y y", "not told apart by producer",
		},
		{
			"a failed transaction is among merged ranges",
			"bounds recent=1 ranges=1, send a txn=7, send b, timeout, commit response=none marker=none, abort" + turns + turns,
			"?aborted transactions", "",
		},
		{"retention brings no lost record back", "bounds recent=1, send a acks=1, elect keep=0, send b, send c, delete-records, elect", "lost a", ""},
		{
			"a proxy has no doubts about an earlier offset",
			"proxy, send a acks=1, send b acks=1, doubt from=1 to=2, elect keep=0",
			"lost b; lost a", "offset 0 sent",
		},
		{
			"a proxy has no doubts about an earlier epoch",
			"proxy, send a acks=1, elect keep=0, send b acks=1, doubt from=0 to=1, elect keep=0",
			"lost b; lost a", "offset 0 sent",
		},
		{
			"a proxy has no doubts about another partition",
			"proxy, send a acks=1 p=1, send b acks=1, doubt from=0 to=1, elect keep=0, elect p=1 keep=0",
			"lost b; lost a", "offset 0 sent",
		},
		{
			"a slower response of a call comes after a slow one",
			"library kafkajs, send a, wait ms=1500, send x p=1 took=300, send y p=1 late=1700 conn=2, send a",
			"", "possibly",
		},
	})
}

// A proxy asks only for the latest epochs of a log. That the older ones count as present brings no lost record back.
func TestLossOutlastsItsEpoch(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.doAll("send a acks=1, elect keep=0, send b")
		s.ledger.Lead(Leadership{Topic: s.log.Topic, ID: s.log.ID, Epoch: 2, Log: History{End: 1, Epochs: []log.EpochStart{{Epoch: 2, Offset: 1}}}})
		s.wantFound("lost a")
	})
}

// restartLedger gives the scene a new ledger, which finds the records of the first partition in a data directory.
func (s *scene) restartLedger(outside bool) {
	s.ledger = NewLedger()
	s.ledger.Outside = outside
	first := s.logs[partitionOf(0, 0)].Leadership
	first.Log.Committed = first.Log.End
	s.ledger.Lead(first)
}

func TestRecordsThatTheLedgerHasNotSeen(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.restartLedger(true)
		s.doAll("send a, delete-records, expect a b")
		s.wantFound("?missing records") // Another client may have bypassed the proxy.
	})
	withScene(t, func(s *scene) {
		s.do("send a")
		s.restartLedger(false)
		s.doAll("delete-records, expect a")
		s.wantFound("?missing records")
	})
	withScene(t, func(s *scene) {
		s.do("send a")
		s.restartLedger(false)
		s.do("elect keep=0 unclean=yes")
		if says := s.wantFound("lost 1"); strings.Contains(says, unnamedRecords) {
			s.t.Errorf("the report blames the audit's memory for a record that it has never seen: %s", says)
		}
	})
}

// Ranges are not sorted after a late response, or after a leader has returned with lost records.
func TestRangesMergeInAnyOrder(t *testing.T) {
	t.Parallel()
	producer, start := &audit.Producer{ClientID: "shop"}, time.Now()
	older := offsetRange{first: 0, last: 1, count: 2, producer: producer, since: start, mixed: true}
	newer := offsetRange{first: 2, last: 2, count: 1, producer: producer, since: start.Add(time.Second)}
	for _, ranges := range [][]offsetRange{{older, newer}, {newer, older}} {
		merged := mergeRanges(slices.Clone(ranges))
		if len(merged) != 1 || merged[0].count != 3 || merged[0].sender() != nil || !merged[0].since.Equal(start) {
			t.Errorf("%+v are merged to %+v, want three records of several producers since the start", ranges, merged)
		}
	}
}
