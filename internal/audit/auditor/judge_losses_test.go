package auditor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/reads"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// Two consumers read each subset of some records, which are then lost. The kind of a loss must not depend on how the
// offsets are grouped into ranges.
func TestOnlyWhatWasReadIsReadThenLost(t *testing.T) {
	t.Parallel()
	const records = 6
	for _, producers := range []int64{1, 2} {
		for subset := range 1 << records {
			s := newFakePartition(t)
			want := map[audit.Kind][]int64{}
			for offset := range int64(records) {
				s.produce(0, 0, offset%producers, int32(offset/producers), log.Record{Value: fmt.Append(nil, offset)})
				kind := audit.Lost
				if subset&(1<<offset) != 0 {
					kind = audit.ReadThenLost
					consumer := s.connection(&Exchange{Address: fmt.Sprint("consumer:", offset%2)})
					s.partitions[s.id].reader(consumer, "shop", offset).Read(fetchOf(0, offset, offset+1))
				}
				want[kind] = append(want[kind], offset)
			}
			s.stored = nil
			s.lead(1, 0)
			// These are other records with the same offsets.
			s.partitions[s.id].reader(s.connection(&Exchange{}), "shop", 0).Read(fetchOf(1, 0, records))

			r := s.Report(s)
			for _, kind := range []audit.Kind{audit.Lost, audit.ReadThenLost} {
				if got := namedOffsets(r.Find(kind)); !slices.Equal(got, want[kind]) {
					t.Fatalf("with %d producers, the offsets %v are %s, want %v", producers, got, kind, want[kind])
				}
			}
		}
	}
}

// A read shows that the earlier records were replicated too. So acks=all would not have saved them from a power cut.
func TestRecordsBeforeAReadWereCommitted(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.acks = 1
	for _, value := range []string{"before", "read", "after"} {
		s.produce(0, 0, -1, -1, log.Record{Value: []byte(value)})
	}
	s.partitions[s.id].reader(s.connection(&Exchange{}), "shop", 1).Read(fetchOf(0, 1, 2))
	cutPower(s.Ledger, 0)
	s.stored = nil
	s.lead(0, 0)

	r := s.Report(s)
	ofPowerCut := slices.DeleteFunc(r.Lost(), func(f audit.Finding) bool { return !strings.Contains(f.Remedy, "flush.messages=1") })
	if got := namedOffsets(ofPowerCut); !slices.Equal(got, []int64{0, 1}) {
		t.Errorf("flush.messages is the remedy for the offsets %v, want 0 and 1:\n%v", got, r)
	}
}

func TestRecordsBeforeAReadFromTheNextLeaderWereCommitted(t *testing.T) {
	t.Parallel()
	// The leader of epoch 1 has had the record, and that of epoch 2 has not.
	for readEpoch, want := range map[int32]bool{1: true, 2: false} {
		s := newFakePartition(t)
		s.acks = 1
		s.produce(0, 0, -1, -1, log.Record{Value: []byte("before")})
		s.lead(1, 1)
		cutPower(s.Ledger, 1)
		s.stored = nil
		s.Lead(Leadership{Topic: "orders", ID: s.id, Broker: 1, Epoch: 2, Log: History{Epochs: []log.EpochStart{{Epoch: 2}}}})
		s.partitions[s.id].reader(s.connection(&Exchange{}), "shop", 1).Read(fetchOf(readEpoch, 1, 2))

		if r := s.Report(s); len(r.Lost()) != 1 || strings.Contains(r.Lost()[0].Remedy, "flush.messages=1") != want {
			t.Errorf("after a read in epoch %d, want a loss for which flush.messages is advised: %v, got:\n%v", readEpoch, want, r)
		}
	}
}

func TestLossWithForgottenReaders(t *testing.T) {
	t.Parallel()
	for readers, want := range map[int][]string{reads.ReadersKept: nil, reads.ReadersKept + 1: {"old reads of orders"}} {
		s := newFakePartition(t)
		s.produce(0, 0, -1, -1, log.Record{Value: []byte("a book")})
		for i := range readers {
			consumer := s.connection(&Exchange{Address: fmt.Sprint("consumer:", i)})
			s.partitions[s.id].reader(consumer, "shop", 0).Read(fetchOf(0, 0, 1))
		}
		s.stored = nil
		s.lead(1, 0)
		if got := s.Report(s).Unjudged; !slices.Equal(got, want) {
			t.Errorf("with %d readers, %q is not judged, want %q", readers, got, want)
		}
	}
}

func TestGroupWithForgottenReaders(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.produce(0, 0, -1, -1, log.Record{Value: []byte("a book")})
	p := s.partitions[s.id]
	p.reads.NoteOffsetFetch("shop", "billing", 0, 0, time.Now())
	for i := range reads.ReadersKept + 1 {
		p.reader(s.connection(&Exchange{Address: fmt.Sprint("consumer:", i)}), "shop", 0).Read(fetchOf(0, 0, 1))
	}
	if got := s.Report(s).Unjudged; !slices.Equal(got, []string{"old reads of orders"}) {
		t.Errorf("%q is not judged, want the old reads", got)
	}
}

// A read from the next leader does not prove that a record was committed, because its acknowledgement may have been late.
func TestReadFromTheNextLeaderBreaksNoPromise(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.doAll("send a acks=1, elect, elect keep=0")
		s.ledger.partitions[s.log.ID].reader(s.ledger.connection(&Exchange{}), "shop", 1).Read(fetchOf(1, 1, 2))
		s.wantFound("lost a")
	})
}

func TestRoomForTextsGoesToLostRecords(t *testing.T) {
	t.Parallel()
	many := "send acks=1" + strings.Repeat(" x", textsPromised)
	for _, survivors := range []string{many, many + ", elect"} {
		withScene(t, func(s *scene) {
			s.ledger.bounds.textBytes = 0
			s.doAll(survivors + ", send a acks=1, elect keep=1")
			s.wantFound("lost a")
		})
	}
}

func TestSettledLossesAreNamedWhileThereIsRoom(t *testing.T) {
	t.Parallel()
	many := strings.Repeat(" x", textsPromised)
	withScene(t, func(s *scene) {
		s.doAll("send acks=1" + many + ", send a acks=1, elect keep=0, bounds recent=1, send y topic=1")
		s.wantFound("lost" + many + " a")
	})
}

func TestFailedDiskExplainsOnlyItsLosses(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.doAll("send a acks=1, elect keep=0, send b")
		time.Sleep(time.Millisecond)
		s.ledger.DiskFailed(1, "/tmp", errors.New("no space left on device"))
		s.doAll("elect keep=0, send c acks=1, elect keep=0")

		r := s.report()
		ofDisk := slices.DeleteFunc(r.Lost(), func(f audit.Finding) bool { return !strings.HasPrefix(f.Cause, "Broker 1 could not write") })
		if r.Count(audit.Lost) != 3 || named(&audit.Report{Findings: ofDisk}) != "lost b" {
			s.t.Errorf("want three lost records, and the disk as the cause for b:\n%v", r)
		}
		if !omitsKind(r, audit.Lost, topicName(1)) {
			s.t.Error("the disk can have lost records of any topic, but the report does not admit it")
		}
	})
}

// onlyReplicas has the same replicas for all partitions, and no leaders.
type onlyReplicas struct {
	*scene
	copies []Copy
	err    error
}

func (l onlyReplicas) Copies(log.PartitionID) ([]Copy, error) { return l.copies, l.err }

func TestPartitionWithoutALeader(t *testing.T) {
	t.Parallel()
	withScene(t, func(s *scene) {
		s.doAll("send a acks=1, send b acks=1, send c acks=1, crash 0")
		upTo := func(end int64) History { return History{End: end, Epochs: []log.EpochStart{{}}} }
		r := s.ledger.Report(onlyReplicas{scene: s, copies: []Copy{{Log: upTo(1)}, {Log: upTo(2), Stopped: true}}})
		if named(r) != "lost c; unavailable b" || r.Find(audit.Unavailable)[0].Remedy != "" {
			s.t.Errorf("want c to be lost, and b to be unavailable without a remedy:\n%v", r)
		}

		r = s.ledger.Report(onlyReplicas{scene: s, err: errors.New("unreadable")})
		if !slices.Equal(r.Unjudged, []string{"topic-0/0"}) {
			s.t.Errorf("%q is not judged, want only the partition with records", r.Unjudged)
		}
	})
}

func namedOffsets(findings []audit.Finding) (offsets []int64) {
	for _, f := range findings {
		for _, r := range f.All {
			offsets = append(offsets, r.Offset)
		}
	}
	slices.Sort(offsets)
	return offsets
}
