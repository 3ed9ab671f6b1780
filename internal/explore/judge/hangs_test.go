package judge

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

func TestHangNamesAKnownDefect(t *testing.T) {
	t.Parallel()
	at := func(request string) change { return func(h *History) { h.Accident.Request = request } }
	frozen := func(h *History) { h.Accident.FreezesBroker = true }
	outOfOrder := func(h *History) { h.Events = []Event{{Kind: Refused, Text: "OUT_OF_ORDER_SEQUENCE_NUMBER"}} }
	refusedPlain := all(had(RefusesWrite), saw(Stored, Noted, Refused))
	refused := all(refusedPlain, audited(audit.Finding{Kind: audit.Abandoned, Topic: "out", Producer: &audit.Producer{Idempotent: true}}))
	for _, c := range []struct {
		client string
		run    change
		want   string
	}{
		{"confluent-kafka-python 2.16.2", all(at("OffsetFetch"), saw(Noted)), "librdkafka never starts to read"},
		{"confluent-kafka-python 2.16.2", all(at("OffsetFetch"), saw(Noted, Fetched)), ""},
		{"confluent-kafka-python 2.16.2", all(at("OffsetFetch"), restarted), ""},
		{"confluent-kafka-python 2.16.2", all(at("JoinGroup"), asked("JoinGroup")), ""},
		{"rdkafka", asked("AddOffsetsToTxn"), "librdkafka never sends the offsets of a transaction"},
		{"rdkafka", all(asked("AddOffsetsToTxn"), asked("TxnOffsetCommit"), asked("EndTxn")), ""},
		{"rdkafka", all(asked("AddOffsetsToTxn"), asked("EndTxn")), "librdkafka never sends the offsets of a transaction"},
		{"aiokafka-0.15.0", outOfOrder, "aiokafka refuses to recover"},
		{"kafka-python 3.0.13", refused, "kafka-python refuses to recover"},
		{"kafka-python 2.2.0", refusedPlain, ""},
		{"kafka-python 3.0.13", all(refused, saw(Stored)), ""},
		{"kafka-python 3.0.13", all(asked("JoinGroup"), saw(Noted, Fetched)), ""},
		{"sarama v1.60.0", saw(Sent), "sarama never sends a record"},
		{"sarama v1.62.0", saw(Sent), ""},
		{"shop (github.com/segmentio/kafka-go)", frozen, "kafka-go waits for a broker that hangs"},
		{"shop (github.com/segmentio/kafka-go)", nil, ""},
		{"shop (github.com/segmentio/kafka-go)", all(frozen, reads(), ended(TimedOut)), ""},
		{"kafka-python 3.0.13", all(refusedPlain, audited(audit.Finding{Kind: audit.Abandoned, Producer: &audit.Producer{}})), ""},
		{"kafka-python 3.0.13", all(refused, had(FailsHandler)), ""},
		{"kafka-python 3.0.13", all(refused, asked("EndTxn")), ""},
		{"kafka-python 3.0.13", func(h *History) { h.OpenTransaction = true }, "kafka-python forgets to commit"},
		{"aiokafka-0.15.0", asked("JoinGroup"), "aiokafka asks a former leader"},
		{"aiokafka-0.15.0", all(asked("JoinGroup"), had(FailsHandler)), ""},
		{"aiokafka-0.15.0", nil, ""},
		{"rdkafka", all(asked("AddOffsetsToTxn"), had(RefusesWrite)), ""},
		{"sarama v1.60.0", nil, ""},
		{"sarama v1.60.0", all(saw(Sent), had(RefusesWrite)), ""},
	} {
		run := history(consumer, ended(TimedOut), c.run)
		run.Accident.Happened = true
		run.Clients = []string{c.client}
		if got := Judge(&run, Learn(history(consumer)), Rules{}).Findings[0].Mistake.Defect; got != c.want {
			t.Errorf("a hang of %s in %+v after %+v is explained by %q, want %q", c.client, run.Accident, run.Events, got, c.want)
		}
	}
	found, err := os.ReadFile("../../../docs/evidence/FOUND.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, known := range hangs {
		if !strings.Contains(string(found), "**"+known.title) {
			t.Errorf("docs/evidence/FOUND.md has no defect %q", known.title)
		}
		if (Mistake{Defect: known.title}).Workaround() == "" {
			t.Errorf("the defect %q has no workaround", known.title)
		}
	}
}

func TestHangsAreGroupedByTheirMistake(t *testing.T) {
	t.Parallel()
	atRequest := func(h *History) { h.Accident.Request = "EndTxn" }
	for name, c := range map[string]struct {
		run  change
		want Mistake
	}{
		"the cluster breaks at a record": {nil, Mistake{Cause: Stuck}},
		"it breaks at a request":         {atRequest, Mistake{Cause: Stuck, AtRequest: true}},
		"a kill at a request":            {all(atRequest, killed), Mistake{Cause: Stuck}},
		"a known defect":                 {all(atRequest, func(h *History) { h.Clients = []string{"kafkajs"} }), Mistake{Defect: "kafkajs never starts a transaction again"}},
	} {
		if got := (trial{program: consumer, run: all(ended(TimedOut), c.run)}).verdict().Findings[0].Mistake; got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestHangHidesNoLoss(t *testing.T) {
	t.Parallel()
	commits := func(instance int, offset int64) change {
		return func(h *History) {
			h.Events = append(h.Events, Event{Kind: Committed, Instance: instance, Topic: "in", Offset: offset})
			committed(int(offset))(h)
		}
	}
	hung := ended(TimedOut)
	lacksB := all(out("a", "c"), hung)
	elsewhere := then(step(Committed, "in", 1, 2), step(Committed, "other", 0, 2), step(Fetched, "in", 0, 2))
	tryAll(t, map[string]trial{
		"before a deploy":    {program: consumer, run: all(out("a", "c"), commits(1, 2), deployed, hung), want: "lost; early-commit commit-on-stop 1 [b]"},
		"before a commit":    {program: consumer, run: all(out("a", "c"), commits(1, 2), commits(1, 3), hung), want: "lost; commit-after-error early-commit 1 [b]"},
		"not committed":      {program: consumer, run: all(out("a"), commits(1, 1), deployed, hung), want: "hung; stuck 0 []"},
		"still in an inbox":  {program: consumer, run: all(out("a"), commits(1, 1), commits(2, 2), deployed, hung), want: "hung; stuck 0 []"},
		"no commit is known": {program: consumer, run: all(lacksB, elsewhere), want: "hung; stuck 0 []"},
		"goes on elsewhere":  {program: consumer, run: all(lacksB, commits(1, 2), elsewhere), want: "hung; stuck 0 []"},
		"began behind it":    {program: consumer, run: all(lacksB, instances(nil, []EventKind{Began})), want: "lost..."},
		"only its retry is passed": {
			program: all(consumer, committed(0)), want: "hung; stuck 0 []",
			run: all(lacksB, killed, retried("retry", "b"), then(step(Committed, "retry", 0, 1))),
		},
	})

	lastRefused := func(h *History) { h.Calls[2].Accepted = false }
	for want, written := range map[bool]change{true: out("a"), false: out("a", "b")} {
		run := history(endpoint, written, lastRefused, hung)
		run.Accident.Happened = true
		findings := Judge(&run, Learn(history(endpoint)), Rules{}).Findings
		if len(findings) != 1 || findings[0].Kind != Hung || findings[0].MayHaveLost != want {
			t.Errorf("got %+v, want a hang for which MayHaveLost is %v", findings, want)
		}
	}
	for name, program := range map[string]change{"a job": job, "a service that also consumes": all(endpoint, reads("x"))} {
		if (trial{program: program, run: lacksB}).verdict().Findings[0].MayHaveLost {
			t.Errorf("%s may have lost the output of calls, though its hang explains the lack", name)
		}
	}
}

func TestBatchThatOutlastsThePollInterval(t *testing.T) {
	t.Parallel()
	fetch := func(partition int32, offset int64, second time.Duration) change {
		return func(h *History) {
			h.Events = append(h.Events, Event{Kind: Fetched, At: second * time.Second, Topic: "in", Partition: partition, Offset: offset})
		}
	}
	// rounds lets the consumer join, and get the second record, at some seconds.
	rounds := func(seconds ...time.Duration) (c change) {
		for _, s := range seconds {
			c = all(c, saw(Joined), fetch(0, 1, s))
		}
		return c
	}
	objects := func(h *History) { h.Objection = "no" }
	lookup := func(h *History) { h.Sources["in"] = Source{Lookup: true} }
	for name, c := range map[string]struct {
		run  change
		want Cause
	}{
		"outlasts the session":       {rounds(1, 12, 23), SlowBatch},
		"outlasts the poll interval": {rounds(1, 32), SlowBatch},
		"seems idle in between":      {all(rounds(1, 32), ended(Stopped)), SlowBatch},
		"after some progress":        {all(rounds(1), saw(Committed), rounds(2, 33)), SlowBatch},
		"one slow rebalance":         {rounds(1, 12), Stuck},
		"joins again quickly":        {rounds(1, 6, 11, 16, 21, 26, 31, 36, 41), Stuck},
		"seeks back as a member":     {all(rounds(1), fetch(0, 1, 32), fetch(0, 1, 63)), Stuck},
		"commits in the end":         {all(rounds(1, 12, 23), saw(Committed)), Stuck},
		"commits elsewhere":          {all(rounds(1), saw(Committed), rounds(32)), Stuck},
		"keeps its own offsets":      {all(rounds(1), fetch(1, 0, 1), rounds(32), fetch(1, 9, 32)), Stuck},
		"exits by itself":            {all(rounds(1, 32), ended(Succeeded), objects), Objected},
		"only seeks":                 {all(rounds(1), saw(Joined), then(Event{Kind: Began, At: time.Minute, Topic: "in", Offset: 1})), Stuck},
		"reloads a table":            {all(rounds(1, 32), lookup), Stuck},
	} {
		run := history(consumer, committed(1), ended(TimedOut), c.run)
		run.Session, run.PollInterval = 10*time.Second, 30*time.Second
		findings := Judge(&run, nil, Rules{}).Findings
		if len(findings) != 1 || findings[0].Causes[0] != c.want || (c.want == SlowBatch && findings[0].Work != `in/0, offset 1: "b"`) {
			t.Errorf("%s: got %+v, want %s", name, findings, c.want)
		}
	}
	timeouts := func(h *History) { h.Session, h.PollInterval = 10*time.Second, 30*time.Second }
	tryAll(t, map[string]trial{"an accident may cause it": {program: consumer, run: all(rounds(1, 32), timeouts), want: "fine"}})
	if run := history(consumer, rounds(1, 32, 63)); len(Judge(&run, nil, Rules{}).Findings) > 0 {
		t.Error("a consumer without known timeouts is said to outlast them")
	}
}

func TestServiceThatSendsMoreThanExpected(t *testing.T) {
	t.Parallel()
	rested := func(h *History) { h.Rested = true }
	relay := all(job, ended(Stopped))
	tooMany := all(out("a", "a", "b", "c"), foundByAudit(audit.Extra))
	rules := Rules{Expected: []string{"out"}, FailOn: []audit.Kind{audit.Duplicated}}
	for name, c := range map[string]struct {
		run   change
		fails bool
	}{
		"a relay":     {all(relay, rested), true},
		"a consumer":  {all(consumer, rested), true},
		"an agent":    {relay, false},
		"a rebalance": {all(consumer, rested, foundByAudit(audit.Redelivered)), true},
		"heartbeats":  {all(consumer, rested, marked("out", func(o *Output) { o.Unprompted = true })), false},
	} {
		run := history(c.run, tooMany)
		if v := Judge(&run, nil, rules); v.Fails() != c.fails || (len(v.Unjudged) == 0) != c.fails {
			t.Errorf("%s: %+v", name, v)
		}
	}
	tryAll(t, map[string]trial{
		"after an accident":  {program: all(relay, rested), run: tooMany, rules: rules, want: "duplicated; sent-again 1 []"},
		"after a long pause": {program: all(relay, rested), run: all(tooMany, out("a", "b", "c", "d")), rules: rules, want: "fine"},
	})
}

func TestAdviceForRepeatedResultsNamesNoProducer(t *testing.T) {
	t.Parallel()
	for output, want := range map[string]string{Results: "Make each write idempotent", "orders": "idempotent producer"} {
		if f := (&History{}).advise(explain(Finding{Topic: output}, SentAgain)); !strings.Contains(f.Fix, want) {
			t.Errorf("the advice for %s is: %s", output, f.Fix)
		}
	}
}

func TestAdviceFitsAProgramThatConsumesNothing(t *testing.T) {
	t.Parallel()
	service, sink := history(endpoint), history(consumer)
	// These are the causes that such a program can get.
	for _, cause := range []Cause{
		NeverStored, NoFlush, IgnoredError, SkippedOnError, EarlyAnswer, AnswerAfterError, MarkedAsSent, Overtaken,
		StateInMemory, AppliedTwice, SentAgain, DeliveredAgain, BothInstances, Unexpected, Stuck, ObjectedAfterEnd,
	} {
		f := service.advise(explain(Finding{}, cause))
		for _, word := range []string{"offset", "commit", "input", "fetch", "group", "partition"} {
			if strings.Contains(f.Why+f.Fix, word) || f.Fix == "" {
				t.Errorf("the advice for %s speaks of %q, or has no fix: %s; %s", cause, word, f.Why, f.Fix)
			}
		}
	}
	if f := sink.advise(explain(Finding{}, StateInMemory)); !strings.Contains(f.Fix, "offsets") {
		t.Errorf("a consumer is told to %s", f.Fix)
	}
}
