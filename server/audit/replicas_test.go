package audit

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
)

// replicaOf makes a log of batches with one record each. "k=v" is a value, "k" a tombstone, "~k=v" a value in a
// transaction, "abort" its marker, and "-" a batch that compaction has removed.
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
		if text != "-" {
			e.Kind, e.Data = log.KindBatch, batchAt(t, text, e.Base).Raw
		}
		if err := p.Append([]log.Entry{e}, false); err != nil {
			t.Fatal(err)
		}
	}
	p.SetHighWatermark(p.LogEndOffset())
	return p
}

func batchAt(t *testing.T, text string, offset int64) log.Batch {
	t.Helper()
	o := log.BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1}
	text, transactional := strings.CutPrefix(text, "~")
	key, value, hasValue := strings.Cut(text, "=")
	r := log.Record{Key: []byte(key)}
	if hasValue {
		r.Value = []byte(value)
	}
	if transactional {
		o = log.BatchOptions{ProducerID: 7, Transactional: true}
	}
	if text == "abort" {
		r, o = log.MarkerRecord(0, false), log.BatchOptions{ProducerID: 7, BaseSequence: -1, Transactional: true, Control: true}
	}
	raw, err := log.BuildBatch([]log.Record{r}, o)
	if err != nil {
		t.Fatal(err)
	}
	raw[7] = byte(offset) // the base offset
	b, _, err := log.ParseBatch(raw)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func (v verdict) String() string {
	text := strings.Join(v.notes, " ")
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
		{"~a=1 abort b=2", "~a=1 b=1 b=2", "broken: the last stable offsets differ: a transaction is open on broker 1"},
	} {
		s := replicaSet{end: 3, logs: map[int32]*log.Partition{0: replicaOf(t, row.leader), 1: replicaOf(t, row.follower)}}
		if got := s.compareStable(0).String(); !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%+v: %s", row, got)
		}
	}
}
