package auditor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// settledSends returns the numbers of the sends that are settled and still in the journal, counted from 0.
func (s *scene) settledSends() (numbers []int64) {
	for _, a := range s.ledger.journal.attempts {
		if !a.hasBatch() {
			numbers = append(numbers, a.order-1)
		}
	}
	return numbers
}

// Attempts that no finding needs would fill the room for those that do.
func TestWhatStaysInTheJournal(t *testing.T) {
	t.Parallel()
	const (
		refused      = " error=NOT_ENOUGH_REPLICAS"
		watchedFirst = "send a acks=1, elect, send x topic=1, elect keep=0, wait ms=61000"
	)
	for _, row := range []struct {
		name, steps string
		want        []int64
	}{
		{"a failed record's transaction is aborted", "send a txn=7" + refused + ", send x topic=1 client=other conn=9, abort", nil},
		{"an idempotent retry succeeds", "send a id=7 ms=1" + refused + ", send a id=7 ms=1", nil},
		{"only another client has a failure", "send x client=other conn=9 error=INVALID_RECORD, send a", []int64{0}},
		{"a full stream is not watched", "bounds kept=1, send a response=none, send b conn=2", []int64{0}},
		{"calls without failures need no order", "bounds watched=0, library kafkajs, send a", nil},
		{"equal refusals follow each other", "library kgo" + strings.Repeat(", send a a ms=1"+refused, 4), []int64{0, 3}},
		{"each refusal has another error", "send a" + refused + ", send a error=NOT_LEADER_OR_FOLLOWER, send a response=none stored=no", []int64{0, 1, 2}},
		{
			"refusals follow a duplicate",
			"library kafkajs, send a held=300, send a held=300" + strings.Repeat(", send a"+refused, 3) + ", send b",
			[]int64{0, 1, 2, 4, 5},
		},
		{"equal records are resent", "library kgo, send a a ms=1" + refused + ", send a a ms=1, send b", []int64{2}},
		{"a call has equal records", "library kafkajs, send a a held=300, send b", []int64{0, 1}},
		{
			"an application repeats a value after a fault",
			"bounds watched=0, library kgo, send a ms=1, send x topic=1 client=other conn=9, reset, send a a ms=1 conn=2, send b conn=2",
			[]int64{3},
		},
		{
			"the resend of a refused record is still recent",
			"bounds recent=3500, send x, send y, wait ms=2000, send a" + refused + ", send a, send b",
			[]int64{2},
		},
		{"a fault is over", "bounds watched=0, send a held=300, wait ms=2000, send b, send x topic=1 client=other conn=9", nil},
		{
			"a fault acknowledges the batch behind a refused one",
			"send a id=7 ms=1" + refused + ", send b id=7 seq=1 response=forged stored=no, send a id=7 ms=1",
			nil,
		},
		{"a record is lost while it is watched", watchedFirst, nil},
		{"a proxy may be wrong about such a loss", "proxy, " + watchedFirst, []int64{0}},
		{"a proxy has seen no loss", "proxy, send a", nil},
		{"a proxy sees a failed copy get lost", "proxy, send a id=7 ms=1 response=none, elect keep=0, send a id=7 ms=1 conn=2", nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			withScene(t, func(s *scene) {
				s.doAll("bounds recent=1, " + row.steps + ", send z topic=1 client=last conn=8")
				if got := s.settledSends(); !slices.Equal(got, row.want) {
					s.t.Errorf("the sends %v stay, want %v", got, row.want)
				}
			})
		})
	}
}

func TestTextOfAMessageIsKeptOnce(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.doAll("bounds recent=1, send a response=none, send a conn=2, send x topic=1")
		if got, want := s.ledger.journal.textBytes, (&text{value: "a"}).size(); got != want {
			s.t.Errorf("the texts take %d bytes, want %d", got, want)
		}
	})
}

// sendGarbage sends bytes that are no batch. Only a fault can acknowledge them.
func (s *scene) sendGarbage(garbage string, errorCode int16) {
	s.ledger.Answer(&Exchange{
		ClientID: "shop", Address: "1", Forged: errorCode == 0,
		Request: &kmsg.ProduceRequest{Version: 9, Acks: -1, Topics: []kmsg.ProduceRequestTopic{
			{Topic: topicName(0), Partitions: []kmsg.ProduceRequestTopicPartition{{Records: []byte(garbage)}}},
		}},
		Response: &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{
			{Topic: topicName(0), Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: errorCode}}},
		}},
	})
}

// An undecodable batch has no records to keep. Its header stays if it is a finding.
func TestSettledGarbage(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.do("bounds recent=1")
		s.sendGarbage("refused", kerr.CorruptMessage.Code)
		s.sendGarbage("acknowledged", 0)
		s.doAll("bounds kept=1, send x error=INVALID_RECORD")
		s.sendGarbage("unjudged", kerr.CorruptMessage.Code)
		s.do("send y topic=1")
		if got := s.settledSends(); !slices.Equal(got, []int64{0}) {
			s.t.Errorf("the sends %v stay, want only the first", got)
		}
	})
}

// A report works without the ledger's lock, so producers can fill the journal meanwhile.
func TestSettlementDuringAReport(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.doAll("bounds recent=1 watched=0, send a b error=NOT_ENOUGH_REPLICAS, send a b")
		begun := s.ledger.snapshot(s, nil, false)
		s.do("send x topic=1")
		if r := begun.report(nil); len(r.Findings) > 0 {
			s.t.Error(r)
		}
	})
}

// With too many producers, the ledger still remembers those that are connected, or have attempts in the journal.
func TestProducersInUseStay(t *testing.T) {
	t.Parallel()
	const others = ", send x topic=1 client=other conn=9, send y topic=1 client=other conn=9, "
	for _, row := range []situation{
		{name: "it is connected", steps: "send a ms=1" + others + "reset, library kgo, send a ms=1 conn=2", found: "?some retries"},
		{
			name:  "it has a failed attempt",
			steps: "send a ms=1, wait ms=2000, send b error=INVALID_RECORD, close" + others + "send a ms=1 response=none stored=no conn=2",
			found: "abandoned b; ?some retries",
		},
		{name: "its sequence number is unconfirmed", steps: "send a id=7 response=none, wait ms=61000" + others + "send b id=7 seq=1"},
	} {
		t.Run(row.name, func(t *testing.T) {
			withScene(t, func(s *scene) {
				s.ledger.bounds.producers = 1
				s.doAll("bounds recent=1, " + row.steps)
				s.wantFound(row.found)
			})
		})
	}
}

// The twin must really be asked, or all tests that rely on it would pass.
func TestTwinThatDiffersPanics(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.DiskFailed(0, "/tmp", errors.New("the twin does not hear of this"))
	l.twin = newLedger(twinBounds, l.interference)
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "a ledger with tiny bounds") {
			t.Errorf("the report panics with %s, want a complaint about the twin", got)
		}
	}()
	l.Report(noLogs{})
}
