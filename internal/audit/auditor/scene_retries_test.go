package auditor

import (
	"fmt"
	"strings"
	"testing"
)

// An acknowledged record is duplicated only if its client had a reason to send it again.
func TestEvidenceForRetries(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a reset finds a response unread for seconds", "send a ms=1, wait ms=3000, reset, send a ms=1 conn=2", "duplicated a", "too late for the client"},
		{"a reset comes too long after a response", "send a ms=1, wait ms=6000, reset, send a ms=1 conn=2", "", ""},
		{"another connection is reset", "send x conn=3, send a ms=1, wait ms=3000, reset conn=3, send a ms=1 conn=2", "", ""},
		{"another producer sends an equal record before the response", "send a ms=1 took=10, send a ms=1 conn=2 late=5, elect", "", ""},
		{
			"a deposed leader responds",
			"send a ms=1, elect broker=0, wait ms=2000, send b ms=2000 leader-epoch=0 acks=1, send b ms=2000 conn=2 acks=1",
			"", "2 acknowledged",
		},
		{
			"a client repeats a batch while it recovers",
			"send a error=NOT_ENOUGH_REPLICAS, wait ms=2000, send a, send b ms=2000, send b ms=2000",
			"duplicated b", "",
		},
		{"a timestamp is in the future", "send a ms=5000, reset, send a ms=5000 conn=2", "", ""},
		{"a request waits in a paused broker", "crash 0, wait ms=1000, restart 0, send a ms=1, send a b ms=1 conn=2", "duplicated a", ""},
		{"a broker was paused before the request", "crash 0, restart 0, wait ms=2000, send a ms=2000 took=300, send a b ms=2000 conn=2", "", ""},
		{
			"a client times out before a broker notices",
			"library kafkajs, send a p=1, wait ms=300, send a b p=1, send b ms=2 late=301 response=none stored=no",
			"duplicated a", "",
		},
		{"an idempotent client repeats a call", "library kafkajs, send a id=7, reset, send a id=7 seq=1 conn=2", "duplicated a", "Fix: If a call of send has"},
		{
			"a client repeats a call for another partition",
			"library kafkajs, send a, send b p=1 error=NOT_ENOUGH_REPLICAS, send a b",
			"duplicated a", "part of a call that failed, and was sent again though its records were stored. Fix: If a call of send has",
		},
		{"a client repeats a delayed call", "library kafkajs, send a held=300, send a", "duplicated a", "too late for the client!one partition"},
		{"a client repeats an unanswered call", "library kafkajs, send a response=none, send a", "duplicated a", "!one partition"},
		{
			"an acknowledged batch comes again in a new epoch",
			"send a id=7 ms=1, reset, send a id=7 epoch=1 ms=1 conn=2",
			"duplicated a", "another producer epoch!in.flight",
		},
		{
			"a new epoch follows pipelined batches",
			"send a id=7 response=none, send b id=7 seq=1 response=none stored=no, send a b id=7 epoch=1 conn=2",
			"duplicated a", "in.flight",
		},
		{"a new epoch follows a single batch", "send a id=7 response=none, send a id=7 epoch=1 conn=2", "duplicated a", "!in.flight"},
		{"a connection to another broker is cut", "library kafkajs, send a, connect conn=2 cut=yes, send a", "duplicated a", ""},
		{"a connection to another broker is held up", "library kafkajs, send a, connect conn=2 held=200, send a", "duplicated a", ""},
		{"a connection to another broker is a little slow", "library kafkajs, send a, connect conn=2 held=199, send a", "", ""},
		{"a call begins just after a reset", "library kafkajs, send x p=1, reset p=1, send a, send a", "duplicated a", ""},
		{"a leader goes down during a call", "library kafkajs, send x p=1, send a, crash 1, send a", "duplicated a", ""},
		{"a reset does not end an outage", "library kafkajs, send x p=1, crash 1, reset p=1, wait ms=5000, send a, send a", "duplicated a", ""},
		{"a last response does not end an outage", "library kafkajs, send x p=1, crash 1, send y p=1, wait ms=5000, send a, send a", "duplicated a", ""},
		{"an outage has ended", "library kafkajs, send x p=1, crash 1, restart 1, wait ms=5000, send a, send a", "", ""},
		{"an outage was before the client's time", "library kafkajs, crash 1, restart 1, send a, send a, send x p=1", "", ""},
		{"a client turns to a new partition", "library kafkajs, send a, send a, send x p=1", "", ""},
		{"a leader moves without a fault", "library kafkajs, send x p=1, elect p=1, send a, send a, send y p=1", "", ""},
		{"only a call can fail at a former leader", "library kgo, send x, crash 0, elect, wait ms=5000, send a p=1 ms=5000, send a p=1 ms=5000, send y", "", ""},
		{"a proxy sees why a response was slow", "proxy, library kafkajs, send a took=300, shrink-isr, send a", "duplicated a", ""},
		{"a proxy sees another partition's ISR shrink", "proxy, library kafkajs, send a took=300, shrink-isr p=1, send a", "", "possibly"},
		{"a proxy sees an old record get a quick response", "proxy, library kafkajs, send a ms=-500, shrink-isr, send a", "", ""},
		{"brokers know that no fault has slowed a response", "library kafkajs, send a took=300, shrink-isr, send a", "", "possibly"},
		{"a client keeps its connection after a slow response", "send x conn=3, send a ms=1 took=300, close conn=3, send a ms=1 conn=2", "", "!possibly"},
		{"a program that repeats calls runs twice", "library kafkajs, send a, wait ms=300, close, send a conn=2", "", "!possibly"},
		{"a possible resend is not stored", "library kafkajs, send a took=300, send a error=INVALID_RECORD", "abandoned a", "!possibly"},
		{"a possible original is lost", "library kafkajs, send a took=300 acks=1, elect keep=0, send a acks=1", "lost a", "!possibly"},
		{"a later sequence number confirms a record", "send a id=7 response=none, send b id=7 seq=1", "", ""},
		{"a later sequence number fails too", "send a id=7 response=none, send b id=7 seq=1 response=none", "unknown-stored a b", ""},
		{"a broker has forgotten the producer", "send a id=7 ms=1 response=none, send a id=7 ms=1 stored=again conn=2", "duplicated a", ""},
		{"a refused batch leaves its sequence number to another", "send a id=7 error=INVALID_RECORD, send b id=7", "abandoned a", "was not sent again"},
		{
			"a duplicate repeats a deleted batch",
			"send a id=7 ms=1, elect p=1, send x id=7 p=1, elect, send b id=7 seq=1, delete-records, send a id=7 ms=1 leader-epoch=-1",
			"", "3 acknowledged",
		},
		{
			"a broker notices an earlier timeout after a reset",
			"library kafkajs, send a p=1, wait ms=300, send a b p=1, reset p=1, send b ms=2 late=302 response=none stored=no",
			"duplicated a", "",
		},
		{"an old timestamp is no delay", "library kafkajs, send a ms=-600000 held=100, send a ms=-600000", "", ""},
		{"a fast clock hides no delay", "library kafkajs, send a ms=900 held=300, send a ms=901", "duplicated a", ""},
		{
			"a client is done with a failure after five batches",
			"send x error=NOT_ENOUGH_REPLICAS, wait ms=2000, send b, send c, send d, send e, send f, send a ms=2010, send x ms=1, send a g ms=2010",
			"reordered x", "",
		},
		{
			"an outage outlasts a reset and the longest backoff",
			"library kafkajs, send x p=1, crash 1, reset p=1, wait ms=5000, send a, wait ms=40000, send a",
			"duplicated a", "",
		},
		{
			"a proxy notices a paused broker",
			"proxy, library kafkajs, send x p=1, elect, crash 0, wait ms=2000, send a broker=0 took=300, send a",
			"duplicated a", "too late",
		},
		{"two producer ids have the same epoch and timestamp", "send a id=7 ms=1 error=OUT_OF_ORDER_SEQUENCE_NUMBER, send a id=8 ms=1", "", ""},
		{"an idempotent call gets no response", "library kafkajs, send a id=7 response=none, send a id=7 seq=1", "duplicated a", "Fix: If a call of send has"},
		{
			"kafka-go has no idempotence that could need acks=all",
			"library kafka-go, send a acks=1 response=none, send a acks=1 conn=2",
			"duplicated a", "!with acks=all",
		},
		{"a broker stores an acknowledged sequence number again", "send a id=7 ms=1, send a id=7 ms=1 stored=again", "duplicated a", ""},
		{
			"another producer with the client id succeeds while a batch is behind a failure",
			"send x ms=1 error=NOT_ENOUGH_REPLICAS, wait ms=2000, send b conn=2, send c conn=2, send d conn=2, send e conn=2, send f conn=2, " +
				"send g conn=2, send h conn=2, send i conn=2, send j conn=2, send k conn=2, send a ms=2012, send x ms=1, send a ms=2012",
			"duplicated a; reordered x", "",
		},
		{
			"a second refusal prolongs a failing call",
			"library kafkajs, send x p=1 error=NOT_ENOUGH_REPLICAS, wait ms=900, send x p=1 error=NOT_ENOUGH_REPLICAS, wait ms=500, send a, " +
				"send a, send x p=1",
			"duplicated a", "",
		},
		{"a client begins while a leader is paused", "library kafkajs, crash 1, send a, send a, send x p=1", "duplicated a", ""},
		{
			"an outage turns out to precede a timeout",
			"library kafkajs, send a, crash 1, send a, wait ms=300, send x late=304 response=none stored=no, send x, send y p=1",
			"duplicated a", "",
		},
		{"a broker starts long after a connection was cut", "library kafkajs, connect conn=2 cut=yes, wait ms=2000, restart 1, send a, send a", "", ""},
		{"a leader moves long after a reset", "library kafkajs, send x p=1, reset p=1, wait ms=2000, elect p=1, send a, send a", "", ""},
		{
			"old records are refused after two equal calls",
			"library kafkajs, wait ms=2000, send a, send a, send x ms=0 held=100 error=NOT_ENOUGH_REPLICAS",
			"abandoned x", "",
		},
		{"a broker that was never down reports that it runs", "library kafkajs, wait ms=300, restart 0, send a ms=1 late=300, send a", "", "possibly"},
	})
}

// A load test sends one value all the time. After sixteen records, the audit follows only failures and their resends.
func TestConstantPayload(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a request is refused", "library kgo, send a a a a a a a a a a a a a a a a, send a error=INVALID_RECORD, send a", "abandoned a", ""},
		{
			"the same batch comes again",
			"library kgo, send a a a a a a a a a a a a a a a a, send a ms=3 response=none, send a conn=2, send a ms=3 conn=2",
			"duplicated a", "",
		},
		{"a resend has a new timestamp", "library sarama, send a a a a a a a a a a a a a a a a, send a error=NOT_ENOUGH_REPLICAS, send a", "?equal records", ""},
		{
			"a lost batch is stored again",
			"library kgo, send a a a a a a a a a a a a a a a a id=7, send a id=7 seq=16 ms=3, elect keep=1 unclean=yes, send a id=7 seq=16 ms=3",
			"", "17 acknowledged",
		},
		{
			"it has a new timestamp then",
			"library sarama, send a a a a a a a a a a a a a a a a id=7, send a id=7 seq=16, elect keep=1 unclean=yes, send a id=7 seq=16",
			"", "17 acknowledged",
		},
		{
			"earlier batches have shared a millisecond",
			"library kgo, send a ms=1, send a ms=1, send a, send a ms=5 response=none, send a ms=5 conn=2",
			"?equal records", "",
		},
		{
			"an acknowledged sequence number comes again with a new timestamp",
			"library sarama, send a a a a a a a a a a a a a a a a id=7, reset, send a id=7 seq=16 conn=2, send a id=7 seq=16 conn=3 response=none",
			"", "",
		},
	})
}

// A thread takes its timestamp before its record enters the producer's buffer, so the timestamps of two threads can cross.
// A failure that comes after both records are acknowledged has delayed neither.
func TestCrossedTimestamps(t *testing.T) {
	t.Parallel()
	var inOrder string // After these, the audit trusts the producer's timestamps.
	for n := range 20 {
		inOrder += fmt.Sprintf("send x%d, ", n)
	}
	const crossed = "wait ms=1000, send b ms=1001, send a ms=1000"
	play(t, []situation{
		{"before a reset", inOrder + crossed + ", reset", "", ""},
		{"before a crash", inOrder + crossed + ", crash 0", "", ""},
		{"before a new leader", inOrder + crossed + ", elect", "", ""},
		{"before an error", inOrder + crossed + ", send c error=NOT_ENOUGH_REPLICAS, send c", "", ""},
		{"after an error", inOrder + "send c error=NOT_ENOUGH_REPLICAS, send c, " + crossed, "reordered a", "delayed by a failure"},
		{"after a reset that is noticed late", inOrder + "wait ms=1000, send b ms=1020 conn=2, send a ms=1000 conn=2, reset", "reordered a", "delayed"},
		{"long after a new connection", inOrder + "send y conn=2, wait ms=1000, send b ms=1020 conn=2, send a ms=1000 conn=2, reset conn=2", "", ""},
		{"after a reset", inOrder + "wait ms=1000, reset, send b ms=1001 conn=2, send a ms=1000 conn=2", "reordered a", "delayed by a failure"},
	})
}

// A record is reordered only if its own producer has sent a later one that is ahead of it.
func TestOrderOfRecords(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{
			"a paused broker stores a request of a replaced connection",
			"wait ms=100, send b conn=2, send a ms=1 late=50 response=none",
			"reordered a; unknown-stored a", "and was stored after later records",
		},
		{"the other connection is older", "send x conn=2 ms=0, wait ms=100, send b conn=2, send a ms=1 late=50 response=none", "unknown-stored a", ""},
		{
			"the newer connections are of another client and another broker",
			"wait ms=100, send x conn=3 client=other, send y conn=4 p=1, send b conn=2, send a ms=1 late=50 response=none",
			"reordered a; unknown-stored a", "",
		},
		{
			"two producers share a client id",
			"send x conn=3 ms=0, send y conn=4 ms=0, send z conn=3 ms=0, wait ms=100, send b conn=2, send a ms=1 late=50 response=none",
			"unknown-stored a", "",
		},
		{
			"one producer has had several connections",
			"send x conn=3 ms=0, send y conn=4 ms=0, wait ms=100, send b conn=2, send a ms=1 late=50 response=none",
			"reordered a; unknown-stored a", "",
		},
		{"two idempotent producers share a client id", "wait ms=100, send b id=8 conn=2, send a id=7 ms=1 late=50 response=none", "unknown-stored a", ""},
		{
			"a producer id shows two connections to be one producer",
			"library kafkajs, send a id=7 error=NOT_ENOUGH_REPLICAS, send b id=7 seq=1 conn=2, send a id=7",
			"reordered a", "sent again after later records",
		},
		{"a failure delays records in the client", "send x ms=0, reset, send c conn=2, send a b ms=1 conn=2", "reordered a b", "delayed by a failure"},
		{"a failure delays records without acks", "send x ms=0 acks=0, reset, send b conn=2 acks=0, send a ms=1 conn=2 acks=0", "reordered a", ""},
		{"the timestamps of a batch go back", "send x y ms=0 spread=-1, reset, send c conn=2, send a ms=1 conn=2", "", ""},
		{
			"only the arrival shows the order",
			"send x ms=-600000, send a ms=-600001 error=NOT_ENOUGH_REPLICAS, send b ms=-600002, send a ms=-600001",
			"reordered a", "",
		},
		{"sequence numbers outweigh timestamps", "send x id=8 error=NOT_ENOUGH_REPLICAS, send b id=7 ms=2, send a id=7 seq=1 ms=1", "abandoned x", ""},
		{"a new producer epoch overtakes a retry", "send a id=7 error=NOT_ENOUGH_REPLICAS, send b id=7 epoch=1, send a id=7 epoch=1 seq=1", "reordered a", ""},
		{"equal records have no order", "library kgo, send a a ms=1 error=NOT_ENOUGH_REPLICAS, send b, send a a ms=1", "", ""},
		{
			"a record is newer than the first but older than the last",
			"send x ms=0, reset, send b ms=1 conn=2, send d ms=3 conn=2, send c ms=2 conn=2",
			"reordered c", "",
		},
		{"a new producer id overtakes a retry", "send a id=7 error=NOT_ENOUGH_REPLICAS, send b id=8, send a id=7", "reordered a", ""},
		{"a record gets a new epoch after its successor", "send a id=7 error=NOT_ENOUGH_REPLICAS, send b id=7 seq=1, send a id=7 epoch=1", "reordered a", ""},
		{
			"a lost record is resent after a later one",
			"send a ms=1 acks=1, elect keep=0, send b ms=1 acks=1, send a ms=1 acks=1",
			"reordered a", "sent again after",
		},
		{
			"a leader returns to an older connection",
			"send x conn=3 ms=0, send y conn=4 ms=0 broker=1, send z conn=3 ms=0, wait ms=100, send b conn=2, send a ms=1 late=50 response=none",
			"reordered a; unknown-stored a", "",
		},
		{
			"two requests of a replaced connection are late",
			"wait ms=100, send c conn=2, send a ms=1 late=50 response=none, send b ms=2 late=50 response=none",
			"reordered a b; unknown-stored a b", "",
		},
		{
			"the newer connection has replaced another one",
			"send x conn=3 ms=0 response=none stored=no, wait ms=100, send x b conn=2 ms=0 spread=100, send a ms=1 late=50 response=none",
			"unknown-stored a", "",
		},
		{
			"neither of two connections gets a response",
			"wait ms=100, send b conn=2 response=none, send a ms=1 late=50 response=none",
			"reordered a; unknown-stored b a", "",
		},
		{
			"an older connection only gets an error",
			"send x conn=3 ms=0, send y conn=4 ms=0, send z conn=3 ms=0 error=INVALID_RECORD, wait ms=100, send b conn=2, " +
				"send a ms=1 late=50 response=none",
			"abandoned z; reordered a; unknown-stored a", "",
		},
		{
			"an older connection has had records without acks",
			"send x conn=3 ms=0 acks=0, send y conn=4 ms=0 acks=0, send z conn=3 ms=0 acks=0, wait ms=100, send b conn=2, " +
				"send a ms=1 late=50 response=none",
			"reordered a; unknown-stored a", "",
		},
		{
			"an older connection is read late after a fault",
			"send x conn=3 ms=0, send y conn=4 ms=0, reset conn=4, send z conn=3 ms=0, wait ms=100, send b conn=2, send a ms=1 late=50 response=none",
			"reordered a; unknown-stored a", "",
		},
		{
			"two producers with old timestamps share a client id after a fault",
			"send w conn=5 ms=-600000, reset conn=5, send x conn=3 ms=-600000, send y conn=4 ms=-600000, send z conn=3 ms=-600000, wait ms=100, " +
				"send b conn=2, send a ms=1 late=50 response=none",
			"unknown-stored a", "",
		},
		{
			"a late request has a timestamp of the application",
			"wait ms=100, send b conn=2 ms=-600000, send a ms=-600000 late=50 response=none",
			"reordered a; unknown-stored a", "",
		},
		{"a retry shares its batch with another old record", "send a ms=1 error=NOT_ENOUGH_REPLICAS, send c, send a b ms=1", "reordered a; reordered b", ""},
		{"the timestamps go back in the middle of a batch", "send x y z ms=0 dip=1, reset, send c conn=2, send a ms=1 conn=2", "", ""},
		{
			"an idempotent producer's failed attempt may be deleted",
			"send x id=7, send a id=7 seq=1 error=REQUEST_TIMED_OUT, send y id=8 client=other, delete-records, send b id=7 epoch=1, " +
				"send a id=7 epoch=1 seq=1",
			"reordered a", "",
		},
	})
}

// A loop that reuses a kgo.Record sends equal batches, whose timestamp stays close to the latest failure.
func TestSeriesOfEqualRecords(t *testing.T) {
	t.Parallel()
	const (
		start   = "library kgo, send x p=1 error=NOT_ENOUGH_REPLICAS, send x p=1"
		failure = ", send y p=1 error=NOT_ENOUGH_REPLICAS, send y p=1"
		ping    = ", send a ms=4 acks=1"
	)
	series := strings.Repeat(ping, 3)
	play(t, []situation{
		{"three records are a series", start + series, "", "4 acknowledged"},
		{"two copies may be a resend", start + ping + ping, "duplicated a", "2 acknowledged"},
		{"each failure explains a copy", start + ping + ping + failure + ping, "duplicated a", ""},
		{"another partition still has no leader", "send x p=1, crash 1" + series, "", "4 acknowledged"},
		{"a later record replaces no lost one", start + series + ", elect keep=0" + ping, "lost a a a", ""},
		{"one of them fails", start + series + ping + " response=none" + ping + " conn=2", "?equal records", ""},
	})
}
