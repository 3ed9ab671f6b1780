package judge

import (
	"regexp"
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

func TestAdviceFitsTheProgram(t *testing.T) {
	t.Parallel()
	uses := func(libraries ...string) History { return History{Libraries: libraries} }
	withoutAcks := History{Libraries: []string{"kafka-go"}, Audit: audit.Report{Producers: []audit.Total{{Producer: audit.Producer{Acks: 0}}}}}
	for name, test := range map[string]struct {
		history History
		cause   Cause
		want    string
	}{
		"an unknown library":            {uses(), ReadAborted, `^Set isolation.level=read_committed\.$`},
		"two libraries":                 {uses("kafkajs", "sarama"), ResetToEnd, `^Set auto.offset.reset=earliest\.$`},
		"the library's own names":       {uses("platformatic"), ResetToEnd, `mode: 'committed', fallbackMode: 'earliest'`},
		"a setting that it lacks":       {uses("confluent-kafka"), SlowBatch, `:\nRaise max.poll.interval.ms\.\n`},
		"a setting that it has":         {History{ReadsCommitted: true}, ReadAborted, `ignores the list of aborted transactions`},
		"no idempotent producer":        {uses("kafka-go"), SentAgain, `kafka-go has no idempotent producer`},
		"a producer that is not told":   {withoutAcks, IgnoredError, `:\nSet writer.RequiredAcks = kafka.RequireAll, because .*\nCheck the error`},
		"a known outage":                {History{Accident: Accident{Outage: 10 * time.Second}}, ShortRetries, `^Retry for 30 s or more\. .*own wait`},
		"a short outage":                {History{Accident: Accident{Outage: time.Second}}, ShortRetries, `^Retry for 30 s or more`},
		"a long outage":                 {History{Accident: Accident{Outage: time.Minute}}, ShortRetries, `^Retry for 80 s or more`},
		"a library that gives up":       {uses("sarama"), ShortRetries, `can also be the cause: .* if it is older than the version in its safe config\.$`},
		"a wrapper that hides an error": {uses("confluent-kafka"), IgnoredError, `can also be the cause: .* if it is older than librdkafka 2.0.2\.$`},
	} {
		if fix := test.history.advise(explain(Finding{}, test.cause)).Fix; !regexp.MustCompile(test.want).MatchString(fix) {
			t.Errorf("%s: the fix is %q, want %q", name, fix, test.want)
		}
	}
}

func TestGuessesArePossibilities(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		finding Finding
		want    string
	}{
		"a guess":              {explain(Finding{}, EarlyCommit), `^Possible cause: An offset .*; If that is the cause:\nCommit`},
		"two guesses":          {explain(Finding{}, EarlyCommit, CommitOnStop), `^Each of these causes is possible:\n- .*\n- .*; Depending on the cause:\n`},
		"a guess after a fact": {explain(Finding{Why: "A fact"}, NeverStored), `^A fact\nPossible cause: .*; If that is the cause:\n`},
		"an observation":       {explain(Finding{}, NewGroup), `^The next instance .*; Use the same`},
		"a client's error":     {explain(Finding{Kind: Undelivered, Why: "It was closed"}, NoFlush), `^It was closed; Flush`},
	} {
		f := new(History).advise(test.finding)
		if got := f.Why + "; " + f.Fix; !regexp.MustCompile(test.want).MatchString(got) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestIgnoredErrorGetsAConfigOnlyWithoutAcks(t *testing.T) {
	t.Parallel()
	for acks, want := range map[int16]string{0: "sarama", -1: ""} {
		h := History{Libraries: []string{"sarama"}, Audit: audit.Report{Producers: []audit.Total{{Producer: audit.Producer{Acks: acks}}}}}
		if got := h.advise(explain(Finding{}, IgnoredError)).SafeConfigFor; got != want {
			t.Errorf("with acks=%d, the config is for %q, want %q", acks, got, want)
		}
	}
}

func TestFailedTestAlwaysHasAFix(t *testing.T) {
	t.Parallel()
	refusal := Accident{Name: "write-refused", Effect: RefusesWrite, Happened: true}
	for name, test := range map[string]struct {
		accident    Accident
		failedSends int
		want        string
	}{
		"a refusal that was raised":   {refusal, 0, `before it calls sent`},
		"a refusal that was reported": {refusal, 1, "^Add `if not kafka.first_run.*$"},
		"an outage":                   {Accident{Name: "no-leader", Outage: time.Minute, Happened: true}, 0, `deadline .* 80 s or more`},
		"no accident":                 {Accident{Name: "no-leader"}, 0, `an earlier run`},
	} {
		h := withSends(map[string]int{"orders": 1})
		normal := Learn(h)
		h.Accident = test.accident
		h.FailedSends = test.failedSends
		h.End = Failed
		h.Objection = "the test failed"
		if fix := Judge(&h, normal, Rules{Test: true, Site: "test_a.py:1"}).Findings[0].Fix; !regexp.MustCompile(test.want).MatchString(fix) {
			t.Errorf("%s: the fix is %q, want %q", name, fix, test.want)
		}
	}
}
