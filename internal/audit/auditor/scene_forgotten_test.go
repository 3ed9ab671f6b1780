package auditor

import (
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// A late attempt may belong to a forgotten record. The report says so if it is possible, and only then.
func TestLateAttempts(t *testing.T) {
	t.Parallel()
	const late = "send a ms=1 response=none stored=no conn=2"
	play(t, []situation{
		{"the resend is in a later leader epoch", "bounds recent=1, elect, wait ms=2000, send x, send a, " + late, "?some retries", ""},
		{
			"an older batch is forgotten after the resend",
			"bounds recent=1, send x id=7 ms=0, send a id=7 seq=1, send x id=7 ms=0, " + late,
			"?some retries", "",
		},
		{
			"the resend was lost in an earlier leader epoch",
			"bounds recent=1, send a acks=1, send x topic=1, elect keep=0, wait ms=2000, send b acks=1, " + late + " acks=1",
			"lost 1; ?some retries", "",
		},
		{"only later offsets are lost", "bounds recent=1, send x, send b client=other conn=9 acks=1, elect keep=1, " + late, "lost b; abandoned a", ""},
		{
			"only a later leader epoch is lost",
			"bounds recent=1, send x, send y topic=1, elect keep=0 unclean=yes, send b client=other conn=9, elect log=former unclean=yes, " + late,
			"lost b; abandoned a; ?some retries", "",
		},
		{"another client has sent an equal record later", "bounds recent=1, send x, send a client=other conn=9, " + late, "abandoned a", ""},
		{
			"the journal has the equal record of another client",
			"bounds recent=3200, send a client=other conn=9, send w, send x, send y, send z, " + late,
			"abandoned a", "",
		},
		{
			"a record of a late batch is newer than all forgotten ones",
			"bounds recent=1, send b client=other conn=9, send x ms=1, send a b ms=1 spread=1 response=none stored=no conn=2",
			"abandoned a b", "",
		},
		{
			"a late original has equal records",
			"bounds recent=1, library kgo, send a a ms=1, send a a ms=1 response=none stored=no conn=2",
			"?some retries", "",
		},
		{"an application repeats a value after a fault", "bounds recent=1, library kgo, send a ms=1, send x topic=1, reset, send a a ms=1 conn=2", "", ""},
		{"an equal batch comes before a fault", "bounds recent=1, send a ms=1, send a ms=1, elect", "", ""},
		{
			"an equal batch has the application's timestamp",
			"bounds recent=1, send a ms=-600000, send x topic=1, wait ms=2000, send b error=NOT_ENOUGH_REPLICAS, send b, send a ms=-600000",
			"", "",
		},
		{"an equal batch has the next sequence number", "bounds recent=1, send a id=7 ms=1, send x topic=1, reset, send a id=7 seq=1 ms=1 conn=2", "", ""},
		{"a new producer has another epoch too", "bounds recent=1, send a id=7 epoch=1 ms=1, send x topic=1, reset, send a id=8 ms=1 conn=2", "", ""},
		{"a watched batch comes again", "bounds recent=1, send x ms=1, send a ms=1, reset, send a ms=1 conn=2", "duplicated a", ""},
		{"the neighbours of a resend are forgotten", "bounds recent=1 watched=0, send a response=none, send a b c conn=2, send x topic=1", "duplicated a", ""},
		{"an old record is resent in time", "bounds recent=1, send x, send a ms=1 response=none, send a conn=2", "duplicated a", ""},
		{
			"a late original has the timestamp of its resend",
			"bounds recent=1, library kafkajs, send a ms=1, elect, send a ms=1 response=none",
			"duplicated a", "",
		},
		{"equal records have no place to change", "bounds recent=1, library kafkajs, send a, send a, send a ms=1 response=none conn=2", "?equal records", ""},
		{
			"a late original precedes forgotten refusals",
			"bounds recent=1, send a ms=2 error=NOT_ENOUGH_REPLICAS, send a b ms=2, " + late + ", send x topic=1",
			"?some retries", "",
		},
		{
			"a refused batch is resent in parts",
			"bounds recent=1 watched=0, send a b ms=1 error=NOT_ENOUGH_REPLICAS, send a ms=1, send c ms=1, send d ms=1, send b ms=1",
			"reordered b", "",
		},
		{"an unsent response is settled again", "bounds recent=1, send a, send b, unsent 0, send c", "unknown-stored a", ""},
		{
			"the response to a settled resend does not arrive",
			"bounds recent=1, send a error=NOT_ENOUGH_REPLICAS, send a, send b, unsent 1",
			"?some retries", "",
		},
		{
			"the response to a second copy does not arrive",
			"bounds recent=1, send a id=7, send a id=7 stored=again, send x topic=1, unsent 1",
			"?some retries", "",
		},
	})
}

// A batch of a deposed leader can be forgotten last, and have a higher offset than those of the next leader.
func TestHorizonStaysInTheLatestEpoch(t *testing.T) {
	t.Parallel()
	latest, deposed := horizon{position: position{epoch: 1, offset: 2}}, horizon{position: position{epoch: 0, offset: 5}}
	if got := latest.join(deposed); got != latest {
		t.Errorf("the horizon is %+v, want %+v", got, latest)
	}
}

// What remains of an idempotent producer's batches is enough for its usual retries.
func TestForgottenSequenceNumbers(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a batch follows its unsent response", "bounds recent=1, send a id=7 ms=1, send x topic=1, unsent 0, send a id=7 ms=1 conn=2", "", ""},
		{
			"two attempts get no response after a loss",
			"bounds recent=1, send x acks=1 client=other conn=9, elect keep=0, send a id=7 ms=4 response=none, send b id=7 seq=1 conn=2, " +
				"send a id=7 ms=4 response=none conn=3",
			"lost x", "",
		},
		{
			"a fault acknowledges the batch behind a refused one",
			"bounds recent=1, send a id=7 ms=1 error=NOT_ENOUGH_REPLICAS, send b id=7 seq=1 response=forged stored=no, send a id=7 ms=1",
			"", "",
		},
		{
			"an acknowledged duplicate is no sign of load",
			"library kgo, send x id=7 ms=1, send x id=7 ms=1, send a, send a ms=5 response=none, send a ms=5 conn=2",
			"duplicated a", "",
		},
	})
}

// A settlement keeps the records that a later finding needs.
func TestSettledFindings(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"a record is lost long after its response", "bounds recent=1, send a acks=1, wait ms=2000, elect keep=0, send x topic=1", "lost a", ""},
		{"the first losses are named without room", "bounds recent=1 kept=1, send a acks=1, elect keep=0, send x topic=1", "lost a", ""},
		{
			"two unanswered attempts are stored",
			"bounds recent=1, send a response=none stored=no, send a response=none conn=2, send a response=none conn=3, send b conn=4, send c conn=4",
			"duplicated a; unknown-stored a", "",
		},
		{"a call without acks is never repeated", "bounds recent=1 watched=0, library kafkajs, send a acks=0, send b acks=0, reset", "", ""},
		{
			"a settled record has overtaken a delayed one",
			"bounds recent=1 watched=0, send x ms=0, reset, send b conn=2, send y topic=1, send a ms=1 conn=2",
			"reordered a", "",
		},
		{
			"equal records have overtaken a retry",
			"bounds recent=3500, send x, send y, send a error=NOT_ENOUGH_REPLICAS, send b, send b, send a",
			"reordered a", "",
		},
		{
			"the timestamps of a forgotten batch go back",
			"bounds recent=1 watched=0, send x y ms=0 spread=-1 held=300, send b, send c, send z topic=1, send a ms=1",
			"", "",
		},
		{
			"a retry has the application's timestamp",
			"bounds recent=1, library kafkajs, send a ms=-600000 error=NOT_ENOUGH_REPLICAS, send a ms=-600000, send b, send c",
			"", "checked only once",
		},
		{
			"its producer is idempotent",
			"bounds recent=1, library kafkajs, send a id=7 ms=-600000 error=NOT_ENOUGH_REPLICAS, send a id=7 ms=-600000, send b id=7 seq=1, send c id=7 seq=2",
			"", "!checked only once",
		},
		{
			"a failed attempt is forgotten before deleted records",
			"bounds recent=1, send x txn=7 error=INVALID_RECORD, abort, delete-records, send a ms=1 error=INVALID_RECORD",
			"abandoned a", "",
		},
	})
}

func TestRoomInTheJournal(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{
			"a client takes more than its share of free room",
			"bounds recent=1 watched=2000, library kafkajs, library kafkajs client=other, send x client=other conn=9, send a, send b, send c, reset",
			"", "",
		},
		{
			"an idle client gives up its share",
			"bounds recent=3200, send x client=other conn=9, wait ms=61000, send a, send b, send c ms=61006, send d, send y topic=1, reset, " +
				"send c ms=61006 conn=2",
			"duplicated c", "",
		},
		{
			"a full stream has an equal record without acks",
			"bounds recent=1 kept=1, send a acks=0 error=INVALID_RECORD, send a acks=0",
			"lost a; ?later failed requests", "",
		},
		{
			"a proxy cannot know whether a full stream has lost a record",
			"proxy, bounds recent=1 kept=1, send x error=INVALID_RECORD, send a acks=0 stored=unseen",
			"abandoned x; ?later failed requests", "",
		},
		{
			"a full stream resends equal records",
			"bounds recent=1 kept=1, library kgo, send a a ms=1 response=none stored=no, send a a ms=1 conn=2",
			"?later failed requests; ?some retries", "",
		},
		{
			"the application of a full stream sends a failed record again",
			"bounds recent=1 kept=1, library kgo, send a response=none stored=no, send a conn=2",
			"?later failed requests; ?some retries", "",
		},
	})
}

// librdkafka times out on a busy machine, and resends an acknowledged record. The ledger sees a reason only afterwards.
func TestTwinMayOnlyNoteADuplicate(t *testing.T) {
	t.Parallel()
	const steps = "send a ms=1 took=300, close, send a ms=1 conn=2, send x ms=2 conn=2, send y ms=3 conn=2, elect"
	var small, large *audit.Report
	afterSteps(t, "bounds recent=1 watched=1000, "+steps, func(_ *testing.T, s *scene) { small = s.report() })
	afterSteps(t, steps, func(_ *testing.T, s *scene) { large = s.report() })
	if named(small) != "" || len(small.Unjudged) > 0 || named(large) != "duplicated a" {
		t.Fatalf("want a duplicate only with the usual bounds:\n%v\n%v", small, large)
	}
	if wrong := difference(comparablePart(small, nil), large); wrong != "" {
		t.Errorf("the report with the note %s", wrong)
	}
	small.Basis.Notes = nil
	if difference(comparablePart(small, nil), large) == "" {
		t.Error("a report without the note passes too")
	}
}
