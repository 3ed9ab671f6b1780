package auditor

import "testing"

// With recent=1, each request settles those before it. The report then finds the same, or says what it has not judged.
func TestBeyondTheJournal(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a settled response does not arrive", "bounds recent=1, send a, send b client=other conn=2, unsent 0", "unknown-stored a", ""},
		{
			"a later sequence number is settled",
			"bounds recent=1, send a id=7 response=none, send b id=7 seq=1, send x topic=1, wait ms=61000, send c id=8, send y topic=1",
			"", "",
		},
		{"a late original has a forgotten sequence number", "bounds recent=1, send a id=7 ms=1, send a id=7 ms=1 error=NOT_LEADER_OR_FOLLOWER", "", ""},
		{"a late original has an older timestamp", "bounds recent=1, send a id=7, send a id=7 ms=1 response=none stored=no", "", ""},
		{"a client reuses a forgotten sequence number", "bounds recent=1, send a id=7, send b id=7", "?some retries", ""},
		{
			"a call may reuse a forgotten sequence number",
			"bounds recent=1, library kafkajs, send a id=7, send b id=7 response=none stored=no",
			"?some retries", "",
		},
		{"a forgotten batch is stored again", "bounds recent=1, send a id=7 ms=1, send a id=7 ms=1 stored=again", "?some retries", ""},
		{"a forgotten batch is acknowledged again", "bounds recent=1, send a id=7 ms=1, reset, send a id=7 ms=1 conn=2", "", ""},
		{
			"a forgotten batch comes again in a new epoch",
			"bounds recent=1, send a id=7 ms=1, send x topic=1, reset, send a id=7 epoch=1 ms=1 conn=2",
			"?some retries", "",
		},
		{"a new producer sends an equal batch", "bounds recent=1, send a id=7 ms=1, send x topic=1, reset, send a id=8 ms=1 conn=2", "", ""},
		{"a forgotten batch comes again", "bounds recent=1, send a ms=1, send x topic=1, reset, send a ms=1 conn=2", "?some retries", ""},
		{"an equal batch has no reason to be a resend", "bounds recent=1, send a ms=1, send a ms=1", "", ""},
		{"an equal batch has no acks", "bounds recent=1, send a ms=1 acks=0, send x topic=1, reset, send a ms=1 acks=0 conn=2", "", ""},
		{"the log has the resend of a late original", "bounds recent=1, send x, send a, send a ms=1 response=none stored=no conn=2", "?some retries", ""},
		{"the log has no resend of a late original", "bounds recent=1, send x, send a ms=1 response=none stored=no conn=2", "abandoned a", ""},
		{"the log has only an older equal record", "bounds recent=1, send a x ms=0 spread=2, send a ms=1 response=none stored=no conn=2", "abandoned a", ""},
		{"the log has only remembered copies", "bounds recent=1, send x, send a ms=1 response=none conn=2, send a ms=1 conn=3, send y", "duplicated a", ""},
		{
			"the resend of a late original may be lost",
			"bounds recent=1, send a acks=1, send x topic=1, elect keep=0, send a acks=1 ms=1 response=none stored=no conn=2",
			"lost 1; ?some retries", "",
		},
		{
			"a loss is older than a late original",
			"bounds recent=1, send x acks=1, elect keep=0, wait ms=61000, send y, send z, send a ms=61000 response=none stored=no conn=2",
			"lost x; abandoned a", "",
		},
		{"a settled call is repeated", "bounds recent=1, library kafkajs, send a, send b error=NOT_ENOUGH_REPLICAS, send a b", "duplicated a", ""},
		{"a forgotten call may be repeated", "bounds recent=1 watched=0, library kafkajs, send a, send b, reset", "?some repeated calls", ""},
		{"a disrupted call is forgotten", "bounds recent=1 watched=0, library kafkajs, send a, reset, send x client=other", "?some repeated calls", ""},
		{"a forgotten call is long over", "bounds recent=1 watched=0, library kafkajs, send a, send b, wait ms=2000, reset", "", ""},
		{
			"a copy is stored between two failures",
			"bounds recent=1, send a response=none stored=no, send a response=none conn=2, send a response=none stored=no conn=3, send x",
			"unknown-stored a", "",
		},
		{
			"a proxy has not seen such a copy",
			"proxy, bounds recent=1, send a response=none stored=no, send a response=none stored=unseen conn=2, send a response=none stored=no conn=3, send x",
			"unknown-stored a", "",
		},
		{"a failed transaction is settled", "bounds recent=1, send a txn=7, commit error=PRODUCER_FENCED marker=abort, send x", "abandoned a", ""},
		{
			"its replacement is settled too",
			"bounds recent=1, send a txn=7, commit error=PRODUCER_FENCED marker=abort, send a txn=7 epoch=1, commit epoch=1, send x, send y",
			"", "",
		},
		{"an open transaction is settled", "bounds recent=1, send a txn=7, send x, commit error=PRODUCER_FENCED marker=abort", "?aborted transactions", ""},
		{
			"it is also lost",
			"bounds recent=1, send a txn=7, send x topic=1, elect keep=0, commit error=PRODUCER_FENCED marker=abort",
			"?aborted transactions", "",
		},
		{
			"its record has had no response",
			"bounds recent=1, send a txn=7 response=none, send x, commit error=PRODUCER_FENCED marker=abort",
			"?aborted transactions", "",
		},
		{
			"a settled transaction has an unanswered commit",
			"bounds recent=1, send a txn=7, send x topic=1, commit response=none, expect a",
			"?aborted transactions", "",
		},
		{"a full stream has no more failures", "bounds recent=1 kept=1, send a error=INVALID_RECORD, send b", "abandoned a", ""},
		{
			"a response of a full stream does not arrive",
			"bounds recent=1 kept=1, send a error=INVALID_RECORD, send b, unsent 1",
			"abandoned a; ?later failed requests", "",
		},
		{"a full stream has a resend", "bounds recent=1 kept=1, send a error=INVALID_RECORD, send a", "?some retries", ""},
		{"a proxy has forgotten records that cannot be lost", "proxy, bounds recent=1, configure clean=yes, send a, send b, elect", "", ""},
		{"a proxy has forgotten records with acks=1", "proxy, bounds recent=1, configure clean=yes, send a acks=1, send b, elect", "?older records", ""},
		{"a proxy has forgotten records of an unclean topic", "proxy, bounds recent=1, send a, send b, elect", "?older records", ""},
		{"a second election brings nothing back", "bounds recent=1, send a, send b, elect, elect", "", ""},
		{
			"many producers take turns",
			"bounds ranges=1, send a acks=1, send b, send c acks=1 client=other, send d, send e acks=1, send f, send g acks=1, send h, " +
				"send i acks=1, elect keep=0 unclean=yes",
			"lost a c; lost b d f h; lost e g i", "not told apart by producer",
		},
		{
			"a forgotten batch is acknowledged again after a loss",
			"bounds recent=1, send a id=7 ms=1, send x acks=1 client=other, elect keep=1, send a id=7 ms=1",
			"lost x", "",
		},
		{"the first response to a stored batch is lost", "bounds recent=1, send a id=7 response=none, send a id=7 conn=2", "", ""},
		{"a newer batch follows deleted ones", "bounds recent=1, send x, send y topic=1, delete-records, reset, send a conn=2", "", ""},
		{
			"an older batch follows deleted ones without a fault",
			"bounds recent=1, send x, delete-records, send a ms=0 error=INVALID_RECORD acks=0",
			"lost a", "",
		},
		{"a late original has newer records too", "bounds recent=1, send x, send a b ms=1 spread=1 response=none stored=no conn=2", "abandoned a b", ""},
		{"an older batch comes after a fault", "bounds recent=1, send b, send x topic=1, reset, send a ms=0 conn=2, send c conn=2", "", "checked only once"},
		{"an older batch comes without a fault", "bounds recent=1, send b, send a ms=0", "", "!checked only once"},
		{"an idempotent producer needs no check of its order", "bounds recent=1, send b id=7, reset, send a id=7 seq=1 ms=0", "", "!checked only once"},
		{
			"a transaction of a full stream fails",
			"bounds recent=1 kept=1, send x error=INVALID_RECORD, send a txn=7, commit error=PRODUCER_FENCED marker=abort",
			"abandoned x; ?aborted transactions", "",
		},
		{
			"a duplicate has forgotten refusals",
			"bounds recent=1, send a ms=1 error=NOT_ENOUGH_REPLICAS, send a ms=1, send b, reset, send a ms=1 conn=2",
			"duplicated a; ?some retries", "",
		},
		{
			"a late original changes the place of a settled record",
			"bounds recent=1, library kafkajs, send b, send a, send a ms=1 response=none stored=no conn=2, send c",
			"reordered a; ?some retries", "",
		},
		{
			"a forgotten record comes again within another batch",
			"bounds recent=1, send b ms=1, send x topic=1, reset, send a b ms=1 conn=2",
			"?some retries", "",
		},
	})
}
