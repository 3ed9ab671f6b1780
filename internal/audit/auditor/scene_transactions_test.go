package auditor

import "testing"

func TestEndsOfTransactions(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"another producer fences it", "init, send a txn=7, init epoch=1, commit error=PRODUCER_FENCED marker=abort", "abandoned a", "another producer"},
		{
			"its successor waits for the abort",
			"send a txn=7, init error=CONCURRENT_TRANSACTIONS, commit error=PRODUCER_FENCED marker=abort",
			"abandoned a", "another producer",
		},
		{
			"its successor is refused",
			"send a txn=7, init error=NOT_COORDINATOR, commit error=INVALID_TXN_STATE marker=abort",
			"abandoned a", "refused with INVALID_TXN_STATE",
		},
		{
			"no coordinator responds to its successor",
			"send a txn=7, init epoch=1 response=forged, init response=none, commit error=INVALID_TXN_STATE marker=abort",
			"abandoned a", "refused with INVALID_TXN_STATE",
		},
		{"its producer recovers", "send a txn=7, init id=7 epoch=1, commit error=PRODUCER_FENCED marker=abort", "abandoned a", "began a new epoch"},
		{
			"it times out before its successor comes",
			"init, send a txn=7, timeout, init epoch=1, commit error=PRODUCER_FENCED marker=abort",
			"abandoned a", "its timeout of 1s",
		},
		{"it times out without records", "timeout", "", ""},
		{
			"it is fenced before the coordinator notices its age",
			"init, send a txn=7, wait ms=1000, init epoch=1, commit error=PRODUCER_FENCED marker=abort",
			"abandoned a", "another producer",
		},
		{
			"a proxy infers the timeout",
			"proxy, init, send a txn=7, wait ms=1000, init epoch=1, commit error=PRODUCER_FENCED marker=abort",
			"abandoned a", "its timeout",
		},
		{
			"a proxy sees it fenced in time",
			"proxy, init, send a txn=7, wait ms=998, init epoch=1, commit error=PRODUCER_FENCED marker=abort",
			"abandoned a", "another producer",
		},
		{"an unanswered commit has not happened", "send a txn=7, commit response=none marker=abort", "abandoned a", "no request to commit it succeeded"},
		{
			"a coordinator refuses the commit for now",
			"send a txn=7, commit error=NOT_COORDINATOR marker=abort",
			"abandoned a", "no request to commit it succeeded",
		},
		{"a fault fakes the commit", "send a txn=7, commit response=forged marker=abort", "abandoned a", "a fault's Handle"},
		{"an unanswered commit has happened before the fencing", "send a txn=7, commit response=none, init epoch=1, commit response=none marker=none", "", ""},
		{"its producer aborts after a failed commit", "send a txn=7, commit error=NOT_COORDINATOR marker=none, abort", "", ""},
		{"its producer aborts after the coordinator", "send a txn=7, timeout, commit error=NOT_COORDINATOR marker=none, abort", "abandoned a", "its timeout"},
		{"its abort is refused", "send a txn=7, abort error=PRODUCER_FENCED", "", ""},
		{"an unanswered abort overtakes the commit", "send a txn=7, abort response=none, commit response=none marker=none, commit marker=none", "", ""},
		{"an unanswered commit overtakes the abort", "send a txn=7, commit response=none, abort response=none marker=none, abort marker=none", "", ""},
		{"it has equal records", "send a a txn=7, commit error=PRODUCER_FENCED marker=abort", "abandoned a a", ""},
		{"an open transaction repeats it", "send a txn=7, commit error=PRODUCER_FENCED marker=abort, send a txn=7 epoch=1", "abandoned a", ""},
		{"a coordinator gives out its epoch again", "send a txn=7, elect keep=0 unclean=yes, init, send b txn=7, commit", "", ""},
		{
			"a commit gives out its epoch again",
			"send a txn=7 epoch=1, elect keep=0 unclean=yes, send b txn=7, commit version=5, send c txn=7 epoch=1, commit epoch=1",
			"", "",
		},
		{
			"requests that give out no epoch leave it open",
			"send a txn=7 epoch=1, abort marker=none, abort version=5 marker=none response=none, abort version=5 marker=none response=forged, " +
				"abort version=5 marker=none error=PRODUCER_FENCED, commit epoch=1, expect a",
			"", "",
		},
		{"a transaction without records ends", "commit version=5", "", ""},
		{"a request ends after the commit", "proxy, send a txn=7 ms=1, commit, send a txn=7 ms=1 response=none stored=no conn=2, expect a", "", ""},
		{
			"a request ends after a refused commit",
			"proxy, send a txn=7 ms=1, commit error=PRODUCER_FENCED marker=abort, send a txn=7 ms=1 response=none stored=no conn=2",
			"abandoned a", "",
		},
		{"the next transaction has the same epoch", "send a txn=7, abort, send b txn=7 seq=1, commit, expect b", "", ""},
		{
			"the next transaction's record gets no response",
			"send a txn=7, abort, send b txn=7 seq=1 response=none stored=no, commit error=PRODUCER_FENCED marker=abort",
			"abandoned b", "",
		},
		{
			"a late request belongs to the earlier of two transactions",
			"send a txn=7 ms=1, abort, send b txn=7 seq=1, commit, send a txn=7 ms=1 response=none stored=no conn=2",
			"", "",
		},
		{
			"a refusal of a reused sequence number is no late request",
			"send a txn=7, abort, send b txn=7 error=INVALID_RECORD, commit error=PRODUCER_FENCED marker=abort",
			"abandoned b", "",
		},
		{
			"a repeated record is lost before an unanswered commit",
			"send a txn=7, commit error=PRODUCER_FENCED marker=abort, send a txn=7 epoch=1, elect keep=2 unclean=yes, commit epoch=1 response=none",
			"abandoned a", "",
		},
		{"a faked commit is followed by the timeout", "send a txn=7, commit response=forged marker=abort, timeout", "abandoned a", "its timeout"},
	})
}

// Brokers are to blame for a wrong marker, unless a test or a client has interfered.
func TestWrongMarkers(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a committed transaction is aborted", "send a txn=7, commit marker=abort", "broken-promise a", ""},
		{"an aborted transaction is committed", "send a txn=7, abort marker=commit", "broken-promise a", ""},
		{"a proxy does not look", "proxy, send a txn=7, abort marker=commit", "", ""},
		{"a timeout may have come too late", "send a txn=7, timeout, abort error=PRODUCER_FENCED marker=commit", "", ""},
		{
			"an election loses the marker of a timeout",
			"send a txn=7, timeout, elect unclean=yes, send b txn=7 epoch=1, commit epoch=1",
			"aborted-read a", "because it took longer",
		},
		{"a request overlaps with the commit", "send a txn=7, commit response=none, send b txn=7 seq=1, commit marker=abort", "", ""},
		{
			"an ordinary retry is no excuse",
			"send x txn=7, commit, send a txn=7 seq=1 ms=1, send a txn=7 seq=1 ms=1, commit marker=abort",
			"broken-promise a", "",
		},
		{
			"a client reuses a sequence number after another batch",
			"send a txn=7, abort, send c txn=7 seq=1, send b txn=7, commit",
			"lost b", "a defect in the client",
		},
		{"the remedy fits the topic", "configure clean=yes, send a txn=7, commit, elect keep=1 unclean=yes, abort", "lost a", "If you force elections"},
		{
			"a later election loses the record too",
			"send a txn=7, commit, elect keep=1 unclean=yes, abort, report, elect keep=0 unclean=yes",
			"lost a", "!was aborted",
		},
		{"a lost marker stays a finding", "send a txn=7, commit, elect keep=1 unclean=yes, abort, report, delete-records", "lost a; ?older records", ""},
		{"retention deletes a transaction", "send a txn=7, commit, delete-records", "", ""},
		{"retention deletes an aborted transaction after an election", "send a txn=7, abort, elect unclean=yes, delete-records", "", ""},
		{"old transactions have no room", "bounds transactional=1, send a txn=7, send b txn=7 seq=1, send c txn=7 seq=2, commit", "", ""},
		{
			"old transactions have no room after an election",
			"bounds transactional=1, send a txn=7, send b txn=7 seq=1, send c txn=7 seq=2, elect unclean=yes",
			"?older records", "",
		},
		{"a settled record loses its marker", "bounds recent=1, send a txn=7, commit, elect keep=1 unclean=yes, abort, send x", "lost a", ""},
		{"sequence numbers go back", "configure expiration=1000, send a id=7 seq=1, send b id=7", "broken-promise 1", "in another order"},
		{"sequence numbers wrap around", "configure expiration=1000, send a id=7 seq=2147483647, send b id=7", "", ""},
		{"the broker may have forgotten the producer", "configure expiration=1000, configure expiration=1, send a id=7 seq=1, send b id=7", "", ""},
		{"the log has another record", "send a, overwrite b", "broken-promise a", "other records"},
		{"the log has the record with another timestamp", "send a, overwrite a", "", ""},
	})
}

func TestBatchesOfTransactions(t *testing.T) {
	t.Parallel()
	const fenced = "commit error=PRODUCER_FENCED marker=abort"
	play(t, []situation{
		{"a stored request is no late one", "send a txn=7, abort, send b txn=7 response=none, " + fenced, "abandoned b", ""},
		{
			"a refused batch has no late request",
			"send a txn=7 error=INVALID_RECORD, send x txn=7 seq=1, abort, send b txn=7 response=none stored=no, " + fenced,
			"abandoned b", "",
		},
		{"only an aborted transaction has the retry", "send a txn=7 ms=1 error=NOT_ENOUGH_REPLICAS, commit, send a txn=7 ms=1, abort", "abandoned a", ""},
		{
			"the producer aborts a repetition after a failed commit",
			"send a txn=7, " + fenced + ", send a txn=7 epoch=1, commit epoch=1 error=NOT_COORDINATOR marker=none, abort epoch=1",
			"", "",
		},
	})
}

// With recent=2000, the fourth request settles the first two.
func TestSettledTransactions(t *testing.T) {
	t.Parallel()
	const fenced = "commit error=PRODUCER_FENCED marker=abort"
	const full = "bounds recent=1 kept=1, send z error=INVALID_RECORD, "
	play(t, []situation{
		{"only another topic is settled", "bounds recent=2000, send x topic=1, send y topic=1, send a txn=7, send z topic=1, " + fenced, "abandoned a", ""},
		{
			"only the later of two equal records is judged",
			"bounds recent=1, send a txn=7 response=none, send a txn=7 seq=1, " + fenced,
			"abandoned a; ?aborted transactions", "",
		},
		{"a failed transaction of a full stream is forgotten", full + "send a txn=7, " + fenced + ", send y", "abandoned z; ?aborted transactions", ""},
		{
			"an aborted transaction takes no room",
			"bounds recent=1 kept=1, send a txn=7 error=INVALID_RECORD, abort, send b error=INVALID_RECORD",
			"abandoned b", "",
		},
		{
			"a commit turns out to have come before the fencing",
			"bounds recent=1, send a txn=7 error=INVALID_RECORD, send b txn=7, commit response=none, init epoch=1, send x, commit marker=none, send y",
			"abandoned a", "",
		},
		{"an open transaction meets no expectation", "bounds recent=1, send a txn=7, send x topic=1, expect a", "missing a", ""},
		{"a timed out one meets none either", "bounds recent=1, send a txn=7 response=none, timeout, send x topic=1, expect a", "missing a", ""},
		{
			"an acknowledged record is committed behind an open transaction",
			"bounds recent=1, send x txn=8, send a txn=7, abort response=none marker=none, commit, send y topic=1, expect a",
			"", "",
		},
		{
			"an unacknowledged record is committed behind an open transaction",
			full + "send x txn=8, send a txn=7 response=none, commit, send y topic=1, expect a",
			"abandoned z; ?later failed requests", "",
		},
		{
			"another partition needs room twice",
			"bounds transactional=2, send a txn=7, send b txn=7 seq=1, send c txn=7 p=1, send d txn=7 seq=1 p=1, elect unclean=yes",
			"?older records", "",
		},
		{
			"a sequence number is reused after older batches had no room",
			"bounds transactional=2, send x txn=7, send y txn=7 seq=1, send a txn=7 seq=2, abort, send b txn=7 seq=2, commit",
			"lost b; ?older records", "",
		},
		{"a forgotten sequence number is reused", "bounds recent=1, send a txn=7 ms=1, abort, send a txn=7 ms=1, commit", "lost a; ?some retries", ""},
	})
}

func TestEvidenceForMarkers(t *testing.T) {
	t.Parallel()
	const deleted = "commit, elect unclean=yes, delete-records"
	play(t, []situation{
		{"a marker is missing", "send a txn=7, commit marker=none", "broken-promise 1", "not in this partition"},
		{"another batch has replaced the transaction's", "send a txn=7, commit, overwrite b", "broken-promise a", "!not in this partition"},
		{"an unacknowledged record is committed", "send a txn=7 response=none, abort marker=commit, elect unclean=yes", "aborted-read a", ""},
		{"retention deletes a batch that was retried", "send a txn=7 ms=1, send a txn=7 ms=1, " + deleted, "?older records", ""},
		{"its retry was acknowledged first", "stall a txn=7 ms=1, send a txn=7 ms=1 conn=2, resume, " + deleted, "?older records", ""},
		{
			"retention deletes transactions of which one has a forged marker",
			"send a txn=7, commit, send-as-billing b txn=7 epoch=1, commit epoch=1, forge-marker, delete-records",
			"?older records", "",
		},
		{
			"a lost duplicate had the same offset",
			"send a txn=7 ms=1, send a txn=7 ms=1, commit, elect keep=0 unclean=yes, send b txn=7 epoch=1, commit epoch=1 marker=abort",
			"lost a; lost b", "",
		},
		{"an unverified batch that is refused is no excuse", "unverified, send a, send b txn=7 error=INVALID_RECORD, overwrite c", "broken-promise a", ""},
		{
			"a retry in the first transaction is no excuse",
			"send a txn=7 ms=1 response=none stored=unseen, send a txn=7 ms=1 conn=2, commit marker=abort",
			"broken-promise a", "",
		},
		{
			"the original of a retry may be in the previous transaction",
			"send x txn=7, abort, send a txn=7 seq=1 ms=1 late=2, send a txn=7 seq=1 ms=1 conn=2, send b txn=7 seq=2, commit marker=abort",
			"lost b", "reuse of a sequence number",
		},
		{
			"another producer's lost batch is no original",
			"send a txn=7, abort, elect keep=0, send c txn=7 p=1, send x txn=8, elect log=former, send b txn=7, commit",
			"lost b", "",
		},
		{
			"a request overlaps with the end of another epoch",
			"send x txn=7, commit, send a txn=7 epoch=1 late=2, commit epoch=1 marker=abort",
			"broken-promise a", "",
		},
		{
			"a commit succeeds although the transaction seemed fenced",
			"send a txn=7, init error=CONCURRENT_TRANSACTIONS, abort response=none marker=none, commit, elect unclean=yes",
			"", "",
		},
		{"an unanswered commit has arrived before the fencing", "send a txn=7, init epoch=1, commit response=none late=2, elect unclean=yes", "", ""},
		{
			"a request overlaps with the timeout",
			"send a txn=7, stall b txn=7 seq=1, timeout, resume, elect unclean=yes, send c txn=7 epoch=1, commit epoch=1",
			"aborted-read a", "",
		},
	})
}

// A stream processor gives its results the timestamps of their inputs, which can be equal, or go back.
func TestEventTimeInTransactions(t *testing.T) {
	t.Parallel()
	const (
		first   = "send a txn=7 ms=3, commit version=5, reset, "
		kafkajs = "library kafkajs, send a txn=7 ms=3, reset, "
	)
	play(t, []situation{
		{"the next transaction is older", first + "send b txn=7 epoch=1 ms=2, commit epoch=1, sent a b", "", ""},
		{
			"a record of the next transaction is retried",
			first + "send b txn=7 epoch=1 ms=2 response=none, send b txn=7 epoch=1 ms=2 conn=2, commit epoch=1",
			"", "",
		},
		{"the next one is equal", first + "send a txn=7 epoch=1 ms=3 conn=2, commit epoch=1", "", "2 acknowledged"},
		{"a later call is older", kafkajs + "send b txn=7 seq=1 ms=2, commit", "", ""},
		{"a call after the commit is equal", kafkajs + "commit, send a txn=7 seq=1 ms=3, commit", "", "2 acknowledged"},
		{"a call is repeated within its transaction", kafkajs + "send a txn=7 seq=1 ms=3, commit", "duplicated a", ""},
		{
			"a call overtakes a retry",
			"library kafkajs, send a txn=7 error=NOT_ENOUGH_REPLICAS, send b txn=7, send a txn=7 seq=1, commit",
			"reordered a", "",
		},
		{
			"without idempotence, an older record seems to be late",
			"send a ms=3 error=NOT_ENOUGH_REPLICAS, send a ms=3, send b ms=2",
			"reordered b", "",
		},
	})
}
