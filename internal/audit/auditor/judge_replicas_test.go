package auditor

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
)

// replicaOf makes a log of batches with one record each. "k=v" is a value, "k" a tombstone, "~k=v" a value in a
// transaction, "abort" or "commit" its marker, and "other" the marker of another producer. "-" is a batch that compaction has
// removed. After "_" comes a batch that it has emptied, and after "^" the last batch, if that is of the next leader.
func replicaOf(t *testing.T, batches string) *log.Partition {
	t.Helper()
	db, err := log.Open(filepath.Join(t.TempDir(), "broker.db"), log.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	p := db.LazyPartition(log.PartitionID{})
	for i, text := range strings.Fields(batches) {
		e := log.Entry{Index: uint64(i + 1), Term: 1, Kind: log.KindStub, Base: int64(i), Last: int64(i)}
		text, ofNextLeader := strings.CutPrefix(text, "^")
		if text != "-" {
			e.Kind, e.Data = log.KindBatch, batchAt(t, text, e.Base).Raw
		}
		if ofNextLeader {
			e.Term++
			e.Data[15]++ // the leader epoch
		}
		if err := p.Append([]log.Entry{e}, false); err != nil {
			t.Fatal(err)
		}
	}
	p.SetHighWatermark(p.LogEndOffset())
	return p
}

const batchHeaderBytes = 61

// withoutRecords returns what the cleaner leaves of a batch whose producer it must not forget.
func withoutRecords(raw []byte) []byte {
	raw = raw[:batchHeaderBytes]
	binary.BigEndian.PutUint32(raw[8:], batchHeaderBytes-12) // the length
	binary.BigEndian.PutUint32(raw[57:], 0)                  // the number of records
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}

func batchAt(t *testing.T, text string, offset int64) log.Batch {
	t.Helper()
	o := log.BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1}
	text, emptied := strings.CutPrefix(text, "_")
	text, transactional := strings.CutPrefix(text, "~")
	key, value, hasValue := strings.Cut(text, "=")
	r := log.Record{Key: []byte(key)}
	if hasValue {
		r.Value = []byte(value)
	}
	if transactional {
		o = log.BatchOptions{ProducerID: 7, Transactional: true}
	}
	if producer, isMarker := map[string]int64{"abort": 7, "commit": 7, "other": 8}[text]; isMarker {
		r = log.MarkerRecord(0, text == "commit")
		o = log.BatchOptions{ProducerID: producer, BaseSequence: -1, Transactional: true, Control: true}
	}
	raw, err := log.BuildBatch([]log.Record{r}, o)
	if err != nil {
		t.Fatal(err)
	}
	if emptied {
		raw = withoutRecords(raw)
	}
	raw[7] = byte(offset) // the base offset
	b, _, err := log.ParseBatch(raw)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func (v verdict) String() string {
	text := strings.Join(lists.Map(v.notes, func(n basis.Note) string { return n.Text }), " ")
	for _, f := range v.breaches {
		text += "broken: " + f.Cause
	}
	return text
}

func TestCompactedReplicas(t *testing.T) {
	t.Parallel()
	const lacks = "broken: broker 1 lacks the last value"
	for _, row := range []struct {
		sent, stored string // "?" is a batch that the ledger does not know
		expired      bool   // tombstones
		want         string
	}{
		{sent: "a=1 b=1 a=2", stored: "- b=1 a=2"},
		{sent: "a=1 b=1 a=2", stored: "- - a=2", want: lacks},
		{sent: "a=1 a=2 b=1", stored: "a=1 - b=1", want: lacks},
		{sent: "a=1 a=2 b=1", stored: "- - b=1", want: lacks},
		{sent: "a=1 b=1", stored: "a=2 b=1", want: "broken: broker 1 has other records"},
		{sent: "a=1 b=1", stored: "c=1 b=1", want: "broken: broker 1 has other records"},
		{sent: "a a b=1", stored: "a - b=1", expired: true},
		{sent: "a=1 ? b=1 b=2", stored: "- - - b=2", expired: true},
		{sent: "a=1 ? b=1", stored: "- c=1 b=1", expired: true, want: lacks},
		{sent: "a=1 ~a=2 abort", stored: "- ~a=2 abort", want: lacks},
		{sent: "a=1 a b=1", stored: "- a b=1"},
		{sent: "a=1 a b=1", stored: "- - b=1", expired: true},
		{sent: "a=1 a b=1", stored: "- - b=1", want: lacks},
		{sent: "a=1 a b=1", stored: "a=1 - b=1", want: lacks},
		{sent: "a=1 a b=1", stored: "a=1 - b=1", expired: true, want: "broker 1 has keys that were deleted"},
		{sent: "a=1 ? b=1", stored: "- - b=1", want: lacks},
		{sent: "a=1 ? b=1", stored: "- - b=1", expired: true},
		{sent: "b=1 ? a=1 b=2", stored: "- - - b=2", expired: true, want: lacks},
	} {
		known := &table{}
		if row.expired {
			known.expired = time.Now().Add(time.Hour)
		}
		for i, text := range strings.Fields(row.sent) {
			if text != "?" && text != "abort" {
				sent := &attempt{batch: batchAt(t, text, 0), first: int64(i), arrivedAt: time.Now()}
				known.batches = append(known.batches, &resolvedAttempt{attempt: sent, partition: &partitionEvidence{}})
			}
		}
		replica := replicaOf(t, row.stored)
		got := known.compare(replicaSet{end: replica.LogEndOffset(), logs: map[int32]*log.Partition{1: replica}}).String()
		if strings.Count(got, lacks) > 1 {
			t.Errorf("%+v: a key has only one last value: %s", row, got)
		}
		if !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%+v: %s", row, got)
		}
	}
}

func TestLastStableOffsetsOfReplicas(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ leader, follower, want string }{
		{"~a=1 b=1 b=2", "~a=1 b=1 b=2", ""},
		{"- abort b=2", "~a=1 abort b=2", ""},
		{"- - b=2", "~a=1 - b=2", "broker 1 has a transaction that stays open"},
		{"~a=1 abort ~a=2", "~a=1 - ~a=2", "broker 1 has a transaction that stays open"},
		{"~a=1 b=1 b=2", "~a=1 b=1 b=2 abort", ""}, // The follower has grown meanwhile.
		{"~a=1 abort b=2", "~a=1 b=1 b=2", "broken: the last stable offsets differ: a transaction is open on broker 1"},
	} {
		s := replicaSet{end: 3, logs: map[int32]*log.Partition{0: replicaOf(t, row.leader), 1: replicaOf(t, row.follower)}}
		if got := s.compareStable(0).String(); !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%+v: %s", row, got)
		}
	}
}

func TestTransactionOfAnEarlierClusterIsNotCompared(t *testing.T) {
	t.Parallel()
	s := replicaSet{end: 2, logs: map[int32]*log.Partition{0: replicaOf(t, "~a=1 abort"), 1: replicaOf(t, "~a=1 b=1")}}
	if got := s.compareStable(1).String(); got != "" {
		t.Error(got)
	}
}

func TestOnlyAGapAfterItsRecordsCanHideAMarker(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		stored string
		start  int64
		want   bool
	}{
		{stored: "~a=1 _abort b=1", want: true},
		{stored: "_~a=1 - b=1", want: true},
		{stored: "~a=1 other - b=1", want: true},
		{stored: "~a=1 other b=1"},
		{stored: "- ~a=1 b=1"},
		{stored: "- b=1 -"},
		{stored: "~a=1 ~b=1 - c=1", start: 1},
	} {
		replica := replicaOf(t, row.stored)
		if err := replica.RaiseLogStart(row.start); err != nil {
			t.Fatal(err)
		}
		if got := missedMarker(replica, 7, 0, replica.LogEndOffset()); got != row.want {
			t.Errorf("%+v: got %t", row, got)
		}
	}
}

// inSyncLogs are the replicas of a partition whose leader is broker 0, and has never compacted.
type inSyncLogs struct {
	noLogs
	replicas map[int32]*log.Partition
}

func (s inSyncLogs) InSync(log.PartitionID) (int32, map[int32]*log.Partition) { return 0, s.replicas }

func (inSyncLogs) Names() map[log.TopicID]string { return nil }

func (inSyncLogs) Whole(log.PartitionID) int64 { return 0 }

func (inSyncLogs) Copies(log.PartitionID) ([]Copy, error) { return nil, nil }

func TestOnlyFollowersWithTheLastBatchAreCompared(t *testing.T) {
	t.Parallel()
	logs := inSyncLogs{replicas: map[int32]*log.Partition{}}
	for broker, stored := range []string{"a=1 b=1", "a=1 b=1", "a=1", "a=1 b=1 c=1", "a=1 ^c=1"} {
		logs.replicas[int32(broker)] = replicaOf(t, stored)
	}
	if got := slices.Sorted(maps.Keys(newReplicaSet(logs, "orders", log.PartitionID{}).logs)); !slices.Equal(got, []int32{0, 1}) {
		t.Errorf("the brokers %v are compared, want 0 and 1", got)
	}
}

func TestLeaderMayHaveCopiedACompactedLog(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]int64{"a=1 a=2": 0, "- a=2": math.MaxInt64, "_a=1 a=2": math.MaxInt64} {
		logs := inSyncLogs{replicas: map[int32]*log.Partition{0: replicaOf(t, stored)}}
		e := &evidence{logs: logs}
		if got := e.whole(&partitionEvidence{partitionLedger: partitionLedger{compacted: true, end: 2}}, logs); got != want {
			t.Errorf("the log %q is whole from offset %d on, want %d", stored, got, want)
		}
	}
}

// A tombstone that was removed stays away if the setting is raised again.
func TestShortestDeleteRetentionCounts(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	for _, retention := range []time.Duration{time.Hour, time.Second, time.Minute} {
		s.Configure("orders", s.id, Settings{Compacts: true, DeleteRetention: retention})
	}
	if got := s.partitions[s.id].deleteRetention; got != time.Second {
		t.Errorf("tombstones must stay for %v, want 1s", got)
	}
}

func TestPausedBrokerDoesNotBringAForgottenTopicBack(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.bounds.deleted = 0
	s.ForgetTopic(s.id.Topic)
	other := log.PartitionID{Topic: log.TopicID{2}}
	s.Lead(Leadership{Topic: "payments", ID: other})
	s.ForgetTopic(other.Topic)
	s.Configure("orders", s.id, Settings{})
	if s.partitions[s.id] != nil {
		t.Error("the settings have brought the partition back")
	}
}
