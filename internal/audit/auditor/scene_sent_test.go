package auditor

import (
	"fmt"
	"hash/maphash"
	"maps"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/log"
)

// beyondText begins a value, so that the rest is not in the text that the audit remembers.
var beyondText = strings.Repeat(".", shownBytes+1)

// These rows have what the model lacks: ids that several records contain, causes, and shared clusters.
func TestSentSituations(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a commit gets no response", "send x, send a txn=7, commit response=none marker=none, sent a", "lost a", "its transaction has not been committed"},
		{"a commit succeeds without a response", "send a txn=7, commit response=none, sent a", "", ""},
		{
			"a commit and its call come during the report",
			"send x txn=7, commit, sent x, send a txn=7 seq=1, meanwhile commit marker=none and sent a",
			"", "",
		},
		{"its record is deleted afterwards", "send a txn=7, commit response=none, delete-records, sent a", "?sent records", ""},
		{"a record is behind an open transaction", "send x txn=7, send a response=none, sent a", "", ""},
		{"a transactional producer has not sent a record", "send a txn=7, commit, sent a b", "lost b", "no committed transaction has"},
		{"a transactional producer is refused", "send a txn=7, commit, setback refused, sent a b", "lost b", "refused it"},
		{"another producer has not sent a record", "send a, sent a b", "lost b", "No broker can see why!transaction"},
		{"a producer without acks has no result", "send a acks=0, sent a b", "lost b", "!return its error"},
		{"all sends fail beside other records", "send x, failed a", "", ""},
		{"another topic loses a record with the id", "send a topic=1 acks=1, elect topic=1 keep=0, send a, sent a", "lost a", ""},
		{"a record goes to another topic", "send x, send a topic=1, sent a", "lost a", "No record with the id"},
		{"another topic hides no fault", "send a topic=1, crash 0, sent a", "lost a", "broker 0 crashed"},
		{"an acknowledged record is no dead letter", "send a topic=1, send a acks=1, elect keep=0, sent a", "lost a", "!topic-1"},
		{"another topic has the test's input", "send a topic=1 conn=minikafka, sent a", "lost a", "!topic-1"},
		{"another topic has a longer id", "send ab, send ab topic=1, sent a ab", "lost a", "!topic-1"},
		{"an earlier test has written to another topic", "send a topic=1, next-test, sent a", "lost a", "!topic-1"},
		{"the test sends everything itself", "send a conn=minikafka, sent a", "", "!itself"},
		{"the test's input gets an error", "send a conn=minikafka, send b, sent b c, failed a", "lost c", "!itself has"},
		{"input is deleted with its result", "send a conn=minikafka, send a.1 error=INVALID_RECORD, delete-records, sent a", "lost a; ?sent records", ""},
		{
			"an application retries with a new payload",
			"send a.1 response=none, send a.2 conn=2, sent a",
			"duplicated a", "sent again in another record; the copies of a differ: `a.1` and `a.2`",
		},
		{"one copy is longer", "send b.1 b.2 a a.2 a.3, sent a b b", "duplicated a", "`a` and `a.2`"},
		{"nothing has failed before a copy", "send a id=7, send a id=7 seq=1, sent a", "duplicated a", "have succeeded. Fix: No broker can see why"},
		{"a second producer sends the copy", "send a, send a client=other conn=2, sent a", "duplicated a", `sent by "other"`},
		{"the copy is in another partition", "send a, send a client=other conn=2 p=1, sent a", "duplicated a", "!sent by"},
		{"two calls explain two copies", "send a response=none, send a conn=2, sent a a", "", ""},
		{
			"retention leaves the second copy behind a later record",
			"sent a b, send a response=none, send b conn=2, send a conn=2, delete-records before=1",
			"duplicated a; ?sent records", "",
		},
		{"an early call gets the cause of a reordering", "sent a b, send a error=NOT_ENOUGH_REPLICAS, send b, send a", "reordered a", "NOT_ENOUGH_REPLICAS"},
		{"one callback reports a reordering", "send a error=NOT_ENOUGH_REPLICAS, send b, send a, sent b a", "reordered a", ""},
		{"concurrent senders have no order", "send a error=NOT_ENOUGH_REPLICAS, send b, send a, sent b, sent a caller=2", "", ""},
		{"two records of one call are lost", "send a.1 a.2 acks=1, elect keep=0, sent a", "lost a", ""},
		{"a refused record mentions an id that has succeeded", "send a, send b.a error=INVALID_RECORD, sent a b", "lost b", ""},
		{"a record without a call mentions two ids", "send a b, send a.b error=INVALID_RECORD, sent a b", "abandoned b", ""},
		{"a later record may replace one without a call", "send a.1, send a.2 error=INVALID_RECORD, send a.3, sent a a", "", ""},
		{"a record without a call has no time of sending", "send a.1, send a.2 ms=5000 error=INVALID_RECORD, sent a", "", ""},
		{"an aborted record has no call", "send a.1 txn=7, commit, send a.2 txn=7 seq=1, abort, sent a", "", ""},
		{"an earlier test has aborted the id", "send a.1 txn=7, abort, next-test, send a.2, sent a a", "", ""},
		{"an earlier test has stored the id", "send a, next-test, send b, delete-records, sent a b", "lost a; ?sent records", ""},
		{"an earlier test has abandoned the id", "send a error=INVALID_RECORD, next-test, failed a", "abandoned a", ""},
		{"a record has an old timestamp", "send x, next-test, send a ms=0 error=INVALID_RECORD, send b ms=0 response=none, failed a b", "", ""},
		{"a settled transaction may have a record", "bounds recent=1, send a.1 txn=7, abort, send a.2, sent a a", "?older records", ""},
		{"a repeated call needs no old records", "bounds recent=1, send x, send a, sent a a", "", ""},
		{"a proxy knows only where a batch ends", "proxy, sent a b, send b stored=unseen, send a stored=unseen", "reordered a", ""},
		{"a proxy learns of an epoch late", "proxy, elect, sent a b, send b leader-epoch=0, send a leader-epoch=0", "reordered a", ""},
		{"a proxy has not seen all deleted records", "proxy, send a, delete-records, sent a b", "?sent records", ""},
		{"a proxy sees a refusal before retention", "proxy, send x, delete-records, send a error=INVALID_RECORD, sent a", "abandoned a; ?sent records", ""},
		{"deleted records are forgotten", "bounds recent=1, send a, send b, delete-records, sent a b", "?sent records", ""},
		{"a failed send has no order", "send a error=NOT_ENOUGH_REPLICAS, send b, send a, sent b, failed a", "", ""},
		{"a refused record mentions a lost id", "send b, send a.b error=INVALID_RECORD, sent a b", "lost a", ""},
		{"a finding keeps the offsets without an id", "send a x b acks=1, elect keep=0, failed a b", "lost x", "offset 1 "},
		{
			"a forgotten loss may have had no id",
			"bounds recent=1, send x acks=1, send y topic=1, elect keep=0, send a, sent a",
			"lost 1; ?records without an id", "",
		},
		{
			"an error excuses a forgotten loss",
			"bounds recent=1, send b acks=1, send y topic=1, elect keep=0, send a, sent a, failed b",
			"?records without an id", "",
		},
		{
			"it does not if other records have no id",
			"bounds recent=1, send b acks=1, send y topic=1, elect keep=0, send a x, sent a, failed b",
			"lost 1; ?records without an id", "",
		},
		{
			"a forgotten loss explains one of two ids",
			"bounds recent=1, send a acks=1, send y topic=1, elect keep=0, sent a b",
			"lost b; lost a; ?records without an id", "never reached",
		},
		{
			"an earlier test has had the forgotten loss",
			"bounds recent=1, send x acks=1, send y topic=1, elect keep=0, next-test, sent a",
			"lost a; lost 1", "never reached",
		},
	})
}

func TestSentWithRecordsThatAreGoneOrForgotten(t *testing.T) {
	t.Parallel()
	const forgottenLoss = "bounds recent=1, send x acks=1, send y topic=1, elect keep=0"
	play(t, []situation{
		{"the topic is deleted", "send a, delete-topic, sent a b", "lost b; ?sent records", ""},
		{
			"only one partition remembers its deleted records",
			"bounds recent=1, send a, send b p=1, delete-records, delete-records p=1, sent a b",
			"?sent records", "",
		},
		{"retention deletes half of a batch", "send b a.1, send a.2 error=INVALID_RECORD, delete-records before=1, sent b a a", "lost a; ?sent records", ""},
		{
			"a deleted duplicate may have had no id",
			"bounds recent=1, send x response=none, send x conn=2, send a, delete-records before=2, sent a",
			"duplicated x; ?sent records", "",
		},
		{"an error excuses no forgotten loss if no id is readable", forgottenLoss + ", failed a", "lost 1; ?records without an id", ""},
		{"a proxy leaves a forgotten loss to the calls", "proxy, " + forgottenLoss + ", send a, sent a", "?older records; ?records without an id", ""},
		{
			"concurrent senders have no order in forgotten records",
			"bounds recent=1, send " + beyondText + "a error=NOT_ENOUGH_REPLICAS, send b, send " + beyondText + "a, send c, sent b c, sent a caller=2",
			"", "",
		},
		{"a forgotten refusal may have had an id", "bounds recent=1, send x error=INVALID_RECORD, send a, sent a", "?records without an id", ""},
		{
			"a forgotten loss cannot be compared with a later record",
			"bounds recent=1, send a.1 acks=1, elect keep=0, send a.2, sent a",
			"lost a; ?older records", "",
		},
		{"a refusal cannot be compared with a forgotten record", "bounds recent=1, send a.1, send a.2 error=INVALID_RECORD, sent a", "?older records", ""},
		{
			"a forgotten loss is no example",
			"bounds recent=1, send a.1 acks=1, send y topic=1, elect keep=0, send a.2, sent a a",
			"lost a; ?records without an id", "have arrived!but not",
		},
		{"an id without a copy needs no forgotten transaction", "bounds recent=1, send a txn=7, abort, send b, sent a b", "lost a", ""},
		{
			"a forgotten transaction may have the result of an input",
			"bounds recent=1, send a conn=minikafka, send a.1 txn=7, abort, send b, sent a b",
			"?older records", "",
		},
		{
			"a proxy sees the refusal of a record with an event time",
			"proxy, send x, delete-records, send a ms=5000 error=INVALID_RECORD, sent a",
			"abandoned a; ?sent records", "",
		},
		{"a deleted record may replace an aborted one", "proxy, send x, delete-records, send a txn=7, abort, sent a", "?sent records", ""},
	})
}

func TestCausesOfLostIDs(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"an open transaction is not another topic", "send a txn=7, sent a", "lost a", "!has a record with this id"},
		{"an error excuses only one of two refused records", "send a.0, send a.1 a.2 error=INVALID_RECORD, sent a a, failed a", "lost a", ""},
		{"a repeated call succeeds without a request", "send a error=INVALID_RECORD, failed a, sent a", "lost a", "reported as successful, but"},
		{"two lost records are examples", "send a.1 b.1 c.1, send a.2 b.2 c.2 error=INVALID_RECORD, sent a a b b c c", "lost a; lost b; lost c", "`b.2`!`c.2`"},
		{"the test replaces its lost input", "send a acks=1 conn=minikafka, elect keep=0, send a conn=minikafka client=other, sent a", "", ""},
		{"equal input does not replace an aborted record", "send a conn=minikafka client=test, send a txn=7, abort, sent a", "lost a", "but its transaction"},
		{"both tests have a refusal", "send a error=INVALID_RECORD, next-test, send b error=INVALID_RECORD, failed b", "abandoned a", ""},
	})
}

func TestAbsentIDsOfTwoTopics(t *testing.T) {
	t.Parallel()
	// a and b have gone to each other's topics. c is meant for both topics, and is lost in the second one.
	afterSteps(t, "send b c, send a topic=1, sent a c", func(t *testing.T, s *scene) {
		calls := s.ledger.Sent(topicName(1))
		calls.Add(sent.Call{ID: "b"}, sent.Call{ID: "c"})
		s.expected = append(s.expected, Expectation{Topic: topicName(1), Sent: calls})
		elsewhere := map[string]string{}
		for _, f := range s.report().Lost() {
			for _, r := range f.All {
				_, elsewhere[r.ID], _ = strings.Cut(f.Cause, "; the topic ")
			}
		}
		const hasID = " has a record with this id"
		want := map[string]string{"a": "topic-1" + hasID, "b": "topic-0" + hasID, "c": ""}
		if !maps.Equal(elsewhere, want) {
			t.Errorf("the causes of the lost ids end with %q, want %q", elsewhere, want)
		}
	})
}

func TestOnlyTheFirstDuplicatesAreCompared(t *testing.T) {
	t.Parallel()
	var ids string
	for i := range duplicatesCompared {
		ids += fmt.Sprintf(" id%d", i)
	}
	steps := fmt.Sprintf("send%s z.1, send%[1]s z.2, sent%[1]s z", ids)
	play(t, []situation{{"a later id has copies that differ", steps, "duplicated" + ids + " z", "!differ"}})
}

func TestLongCopiesAreCutBeforeTheirDifference(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("é", 100)
	for _, row := range []struct{ a, b, wantA, wantB string }{
		{"1" + long, "2" + long, basis.Visible("1"+long, 80), basis.Visible("2"+long, 80)},
		{long + "-1", long + "-2", "…" + long[:28] + "-1", "…" + long[:28] + "-2"},
		{"", "a", "", "a"},
	} {
		if a, b := aroundDifference(row.a, row.b); a != row.wantA || b != row.wantB {
			t.Errorf("got %q and %q, want %q and %q", a, b, row.wantA, row.wantB)
		}
	}
}

func TestFirstKeyInTwoPartitionsOfATopic(t *testing.T) {
	t.Parallel()
	seed := maphash.MakeSeed()
	first, second := log.PartitionID{}, log.PartitionID{Partition: 1}
	for _, count := range []int{4, keysWatched} {
		keys := keySpread{partitions: map[uint64]log.PartitionID{}}
		see := func(id log.PartitionID, key string) { keys.see(seed, id, []log.Record{{Key: []byte(key)}}) }
		for i := range count {
			see(first, fmt.Sprint(i))
		}
		see(second, "new")
		see(log.PartitionID{Topic: log.TopicID{1}, Partition: 1}, "1") // The topic has been created again.
		see(second, "2")
		see(second, "3")
		if keys.key != "2" || keys.first != 0 || keys.second != 1 {
			t.Errorf("of %d keys, %q is in the partitions %d and %d, want the key 2 in 0 and 1", count, keys.key, keys.first, keys.second)
		}
	}
}

func TestSentKeepsTheContentsOfALostRecord(t *testing.T) {
	t.Parallel()
	afterSteps(t, "send a.paid acks=1, sent a, elect keep=0", func(t *testing.T, s *scene) {
		if lost := s.report().Lost(); len(lost) != 1 || lost[0].Records[0].Value != "a.paid" || lost[0].Records[0].ID != "a" {
			t.Errorf("got %+v", lost)
		}
	})
}
