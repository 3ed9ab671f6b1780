package auditor

import (
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
)

func TestCompactedTopics(t *testing.T) {
	t.Parallel()
	const unanswered = "send a id=7 ms=1 response=none, "
	play(t, []situation{
		{"a second report finds a breach once", "send a, overwrite b, compact, report", "broken-promise a", "other records"},
		{"the leader changes during the report", "send a, compact, meanwhile elect keep=0 unclean=yes and send b and compact", "", ""},
		{"a retry is acknowledged", unanswered + "send a id=7 ms=1 conn=2, overwrite c, compact", "broken-promise a", ""},
		{"a retry fails too", unanswered + "send a id=7 ms=1 response=none conn=2, overwrite c, compact", "unknown-stored a", ""},
		{"other records get the acknowledgement", unanswered + "send b id=7 conn=2, overwrite c, compact", "lost b; unknown-stored a", ""},
		{"the cleaner removes a record without a key", "send a, send b, compact 1", "", ""},
		{"a replica may have missed forgotten tombstones", "bounds recent=1, short-cleanup, send a, send b, shrink-isr", "?older records", ""},
		{"no replica was away", "bounds recent=1, short-cleanup, send a, send b", "", ""},
		{"no tombstone has expired", "bounds recent=1, send a, send b, shrink-isr, compact", "", ""},
		{"a transaction is committed", "send a txn=7, commit, compact", "", ""},
		{"a transaction is aborted", "send a txn=7, abort, compact", "", ""},
		{"a replica has missed an expired marker", "short-cleanup, send a txn=7, abort marker=none, send x, compact", "", "!count as committed"},
		{
			"the next transaction commits records whose marker has expired",
			"short-cleanup, send a txn=7, abort marker=none, send b txn=7 seq=1, commit, send c txn=7 seq=2, compact",
			"", "aborted records that count as committed",
		},
		{"the cleaner has emptied an aborted batch", "send a txn=7, abort marker=none, send b txn=7 seq=1, commit, empty, compact", "", ""},
	})
}

// The first record is acknowledged and gone, and tombstones have expired. The last batch has another key.
func TestWhatReplacesALastValue(t *testing.T) {
	t.Parallel()
	marker := batchAt(t, "abort", 1)
	for name, row := range map[string]struct {
		first, failed string     // failed is at offset 1, or ""
		stored        *log.Batch // at offset 1
		lacks         bool
	}{
		"a tombstone without an acknowledgement": {first: "a=1", failed: "a"},
		"a value without an acknowledgement":     {first: "a=1", failed: "a=2", lacks: true},
		"a marker that the cleaner has emptied":  {first: "a=1", stored: new(emptied(marker)), lacks: true},
		"a marker with the same key":             {first: "\x00\x00\x00\x00=1", stored: &marker, lacks: true},
	} {
		known := &table{expired: time.Now().Add(time.Hour)}
		remember := func(a *attempt) {
			known.batches = append(known.batches, &resolvedAttempt{attempt: a, partition: &partitionEvidence{}})
		}
		remember(&attempt{batch: batchAt(t, row.first, 0)})
		if row.failed != "" {
			remember(&attempt{batch: batchAt(t, row.failed, 0), first: 1, errorCode: basis.NoResponse})
		}
		replica := replicaWith(t, []*log.Batch{nil, row.stored, new(batchAt(t, "b=1", 2))})
		v := known.compare(replicaSet{end: 3, logs: map[int32]*log.Partition{1: replica}})
		lacksFirst := len(v.breaches) == 1 && v.breaches[0].First == 0 && strings.Contains(v.String(), "lacks the last value")
		if lacksFirst != row.lacks || (!row.lacks && v.String() != "") {
			t.Errorf("after %s, want the first value to be lost: %t, got %q", name, row.lacks, v)
		}
	}
}
