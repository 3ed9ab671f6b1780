package auditor

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

var (
	groupPartition       = log.PartitionID{Topic: log.TopicID{8}}
	transactionPartition = log.PartitionID{Topic: log.TopicID{9}}
)

type coordinatedLogs struct{ noLogs }

func (coordinatedLogs) GroupPartition(string) log.PartitionID { return groupPartition }

func (coordinatedLogs) TransactionPartition(string) log.PartitionID { return transactionPartition }

// Interference excuses only the rules that depend on its subject.
func TestExcusesAreNarrow(t *testing.T) {
	t.Parallel()
	id := log.PartitionID{Topic: log.TopicID{1}}
	breaches := []breach{newBreach("orders", id, 0, 0, "log"), newBreach("orders", id, 0, 0, "txn"), newBreach("orders", id, 0, 0, "offset")}
	breaches[1].transactionalID = "payer"
	breaches[2].Group = "billing"
	for name, tc := range map[string]struct {
		subject interference.Subject
		broken  string
	}{
		"the partition":               {interference.Partition(id), "Offset"},
		"another partition":           {interference.Partition(log.PartitionID{Topic: id.Topic, Partition: 1}), "Log Txn Offset"},
		"the group":                   {interference.Group("billing"), "Log Txn"},
		"another group":               {interference.Group("payer"), "Log Txn Offset"},
		"the group's coordinator":     {interference.Partition(groupPartition), "Log Txn"},
		"the transactional id":        {interference.TransactionalID("payer"), "Log Offset"},
		"the transaction coordinator": {interference.Partition(transactionPartition), "Log Offset"},
		"the cluster":                 {interference.Cluster(), ""},
	} {
		l := NewLedger()
		l.settled.breaches = breaches
		l.Interference().Add(interference.PowerCut, tc.subject)
		r := l.Report(coordinatedLogs{})
		var broken []string
		for _, f := range r.Find(audit.BrokenPromise) {
			broken = append(broken, f.Cause)
		}
		if strings.Join(broken, " ") != tc.broken || len(broken)+len(r.Limits) != len(breaches) {
			t.Errorf("%s: the broken promises are %q, want %q; notes: %q", name, broken, tc.broken, r.Limits)
		}
	}
}

func TestEarlierInterferenceExcusesOnlyTransactionsAndDuplicates(t *testing.T) {
	t.Parallel()
	const transactional = 0x10
	for name, tc := range map[string]struct {
		attempt
		after  time.Duration // the interference
		broken int
	}{
		"an earlier batch":    {after: -time.Second},
		"a batch meanwhile":   {},
		"a later batch":       {after: time.Second, broken: 1},
		"a later transaction": {attempt: attempt{batch: log.Batch{Attributes: transactional}}, after: time.Second},
		"a later duplicate":   {attempt: attempt{duplicate: true}, after: time.Second},
	} {
		l := NewLedger()
		l.Interference().Add(interference.UncleanElection, interference.Cluster())
		tc.arrivedAt = l.Interference().Latest(interference.UncleanElection, interference.Cluster()).Add(tc.after)
		a := resolvedAttempt{attempt: &tc.attempt, partition: &partitionEvidence{}}
		l.settled.breaches = []breach{a.breach(sameRecords, "it is wrong")}
		if r := l.Report(coordinatedLogs{}); len(r.Find(audit.BrokenPromise)) != tc.broken {
			t.Errorf("%s: want %d broken promises, got:\n%v", name, tc.broken, r)
		}
	}
}

// A broker takes the limit of a read and the high watermark of its response from the same moment.
func TestNothingExcusesRecordsAboveTheHighWatermark(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.Interference().Add(interference.PowerCut, interference.Cluster())
	w := watch{ledger: l, partition: &partitionLedger{}, response: &kmsg.FetchResponseTopicPartition{HighWatermark: 5}}
	w.see(&log.Batch{BaseOffset: 5})
	if r := l.Report(coordinatedLogs{}); len(r.Find(audit.BrokenPromise)) != 1 {
		t.Errorf("want a broken promise, got:\n%v", r)
	}
}

func TestInterferenceWithItsTransactionExcusesABatch(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.Interference().Add(interference.Marker, interference.TransactionalID("payer"))
	a := resolvedAttempt{attempt: &attempt{txn: &transaction{owner: &owner{name: "payer"}}}, partition: &partitionEvidence{}}
	l.settled.breaches = []breach{a.breach(sameRecords, "it is wrong")}
	if r := l.Report(coordinatedLogs{}); len(r.Findings) > 0 {
		t.Errorf("want only a note, got:\n%v", r)
	}
}

func TestTwoRulesNoticeOneLoss(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.Interference().Add(interference.PowerCut, interference.Cluster())
	for _, what := range []string{"the batch is gone", "the last value is gone"} {
		l.settled.breaches = append(l.settled.breaches, breach{Finding: audit.Finding{Kind: audit.Lost, Count: 1, All: []audit.Record{{Value: "a"}}, Cause: what}})
	}
	if r := l.Report(coordinatedLogs{}); r.Count(audit.Lost) != 1 {
		t.Errorf("want one lost record, got:\n%v", r)
	}
}

func TestLossThatBreaksAPromiseHasOneOrigin(t *testing.T) {
	t.Parallel()
	afterSteps(t, "send a, elect keep=0", func(t *testing.T, s *scene) {
		if r := s.report(); r.Count(audit.BrokenPromise) != 1 || len(r.Basis.Origins) != 1 {
			t.Errorf("want one broken promise with one origin, got %v and:\n%v", r.Basis.Origins, r)
		}
	})
}
