package auditor

import "testing"

// Each record counts once, and the cause of a finding is what has happened to its request.
func TestFateOfRecords(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"one of two equal records without acks is lost", "send a acks=0, elect keep=0, send a acks=0", "lost a", ""},
		{"another record takes the sequence number of an unanswered one", "send a id=7 response=none, send b id=7", "lost b; unknown-stored a", ""},
		{"a later sequence number confirms the unanswered one", "send a id=7 response=none, send b id=7, send c id=7 seq=1", "lost b", ""},
		{
			"lost equal records come again with their sequence numbers",
			"library sarama, send a a id=7 error=NOT_ENOUGH_REPLICAS, send a a id=7 epoch=1, elect keep=0 unclean=yes, send a a id=7 epoch=1",
			"?equal records", "2 acknowledged",
		},
		{
			"only a refusal precedes the deleted records",
			"proxy, send a error=NOT_ENOUGH_REPLICAS, send x client=other, delete-records, send a response=none stored=no",
			"abandoned a", "",
		},
		{
			"the log has the only attempt that was not refused",
			"proxy, send x id=8 ms=0 client=other response=none stored=unseen, send a error=NOT_ENOUGH_REPLICAS, " +
				"send a response=none stored=unseen, send x id=8 ms=0 client=other, delete-records before=1",
			"unknown-stored a", "",
		},
		{
			"the error for a duplicate does not arrive",
			"send a id=7 ms=1, send a id=7 ms=1 error=REQUEST_TIMED_OUT stored=yes, unsent 1",
			"", "1 acknowledged",
		},
		{"a producer without acks misses no response", "send a acks=0, unsent 0, elect keep=0", "lost a", "became leader"},
		{
			"another producer has had the offset of a deleted batch",
			"send a id=7 ms=1, elect keep=0 unclean=yes, send b id=8 acks=1, elect log=former unclean=yes, delete-records, " +
				"send a id=7 ms=1 leader-epoch=-1",
			"lost b", "2 acknowledged",
		},
		{
			"a deleted batch is repeated twice",
			"send a id=7 ms=1, delete-records, send a id=7 ms=1 leader-epoch=-1 response=none, send a id=7 ms=1 leader-epoch=-1 conn=2",
			"", "1 acknowledged",
		},
		{"a proxy takes two leaders for one", "proxy, send a acks=1, elect keep=0, send a acks=1 leader-epoch=0, elect keep=0", "lost a a", "2 acknowledged"},
		{"a fault has acknowledged the first attempt", "send a ms=1 response=forged stored=no, reset, send a ms=1 conn=2", "", "1 acknowledged"},
		{"a proxy finds a resend only in the log", "proxy, send a ms=1, reset, send a ms=1 stored=unseen conn=2", "duplicated a", "1 acknowledged"},
		{"an error follows throttling", "setback throttled fix=patience, send a error=REQUEST_TIMED_OUT stored=yes, send a", "duplicated a", "!patience"},
		{"a broker that was never down does not respond", "restart 0, send a took=300 response=none stored=no", "abandoned a", "got no response, and"},
		{"a note about a partition is no change of its ISR", "note, send a error=NOT_ENOUGH_REPLICAS", "abandoned a", "!a note"},
		{"an old deleted topic has an open transaction", "bounds deleted=0, send a txn=7, delete-topic, delete-topic topic=1", "?aborted transactions", ""},
		{"an old deleted topic has an aborted transaction", "bounds deleted=0, send a txn=7, abort, delete-topic, delete-topic topic=1", "", ""},
	})
}

// A settlement keeps the records that decide the fate of a message.
func TestFateOfSettledRecords(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a broker takes a batch for an earlier one", "send a id=7, send b id=7, bounds recent=1, send y topic=1", "lost b", ""},
		{
			"only the second copy is lost",
			"send a ms=1, reset, send a ms=1 conn=2, send b client=other acks=1, elect keep=1 unclean=yes, wait ms=61000, bounds recent=1, " +
				"send y topic=1",
			"lost b", "",
		},
		{"an unanswered batch follows forgotten ones", "bounds recent=1, send a, send b id=7 response=none", "unknown-stored b", ""},
		{"the response to a forgotten batch's duplicate does not arrive", "bounds recent=1, send a id=7 ms=1, send a id=7 ms=1, unsent 1", "", ""},
		{
			"another producer then reuses a sequence number",
			"bounds recent=1, send a id=7 ms=1, send a id=7 ms=1, unsent 1, bounds recent=100000, send b id=8, send c id=8",
			"lost c", "",
		},
		{
			"the transaction of a retry is aborted later",
			"send a txn=7 error=NOT_ENOUGH_REPLICAS, commit, send a txn=7 epoch=1, send b txn=7 epoch=1 seq=1, bounds recent=1, send y topic=1, " +
				"abort epoch=1",
			"abandoned a", "",
		},
		{"a transaction is open after forgotten batches", "bounds recent=1, send a, send b txn=7 response=none", "", ""},
		{
			"only a part of a resend's batch is remembered",
			"send x error=INVALID_RECORD, send a z, wait ms=61000, bounds recent=1, send y topic=1, send a ms=2 response=none stored=no conn=2",
			"abandoned x; ?some retries", "",
		},
		{
			"the failure behind a reordering is forgotten",
			"send x id=7 error=NOT_ENOUGH_REPLICAS, send x id=7, send c id=8 ms=4, send b id=7 seq=1 ms=3, bounds recent=1, send y topic=1",
			"reordered b", "",
		},
		{
			"a full stream has a resend after a newer equal record",
			"bounds recent=1 kept=1, library kgo, send a a ms=5 error=NOT_ENOUGH_REPLICAS, send y topic=1, bounds recent=100000, " +
				"send x a ms=1 spread=9 p=1, send a a ms=5",
			"?later failed requests; ?some retries", "",
		},
	})
}

// Records that can have no finding need no room, so the failure at the end of each situation is still judged.
func TestRoomForFindings(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{
			"an idempotent producer has a reset",
			"send a id=7 epoch=1, send b id=7 epoch=1 seq=1, reset, bounds recent=1 kept=1, send z error=INVALID_RECORD",
			"abandoned z", "",
		},
		{"a call succeeds", "library kafkajs, send a, bounds recent=1 kept=1, send z error=INVALID_RECORD", "abandoned z", ""},
		{"a call without acks is slow", "library kafkajs, send a acks=0 took=300, bounds recent=1 kept=1, send z error=INVALID_RECORD", "abandoned z", ""},
		{
			"a broker would have recognized a second copy",
			"send a id=7 error=REQUEST_TIMED_OUT, send a id=7, send b id=7 seq=1, bounds recent=1 kept=1000, send z error=INVALID_RECORD",
			"abandoned z", "",
		},
	})
}
