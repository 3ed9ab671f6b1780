package explore

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/audit"
)

// This file tests evidence.go on plain data. evidence_test.go shows that real explorations yield such data.

// usualRun returns a run without faults that has sent two records to each topic, in two requests.
func usualRun(topics ...string) run.Result {
	var r run.Result
	r.Topics = slices.Clone(topics)
	r.Sent = slices.Clone(topics)
	r.Sends = map[string]judge.Sends{}
	r.Outputs = map[string]judge.Output{}
	r.Trace = watch.Trace{Seen: watch.Counts{}, Batches: map[accident.Target][]watch.Batch{}}
	for _, topic := range topics {
		r.Sends[topic] = judge.Sends{
			Results:  sent.Results{Delivered: 2, InTurn: true},
			Settings: judge.Settings{Partitions: 1, Replicas: 3, MinISR: 2},
		}
		r.Outputs[topic] = judge.Output{}
		r.Trace.Seen[watch.WholeTopic(topic)] = 2
		r.Trace.Batches[accident.Target{Topic: topic}] = []watch.Batch{{Request: 1, Last: 1}, {Request: 2, Last: 2}}
	}
	return r
}

func atFirstRecord(kind accident.Kind, topic string) scenario.Scenario {
	return scenario.Scenario{Accident: &scenario.Accident{Name: kind}, Point: scenario.Point{Target: accident.Target{Topic: topic}, Nth: 1}}
}

// explored returns a strict exploration without a gap. Its baseline shares the maps of its first run.
func explored(topics ...string) *explorer {
	e := &explorer{Options: Options{Runs: 100, Strict: true}, report: report.New(), usual: []run.Result{usualRun(topics...), usualRun(topics...)}}
	e.baseline = &scenario.Baseline{Normal: &judge.Normal{History: e.usual[0].History}, Last: watch.Counts{}, Batches: e.usual[0].Trace.Batches}
	for _, topic := range topics {
		e.baseline.Last[accident.Target{Topic: topic}] = 2
		for _, r := range rulesOfProducer {
			if r.accident != "" && len(e.runsWith(r.accident, topic)) == 0 {
				s := atFirstRecord(r.accident, topic)
				e.plan.Series = append(e.plan.Series, s)
				e.report.Runs = append(e.report.Runs, &report.Run{Scenario: s, Topics: topics})
			}
		}
	}
	return e
}

// change turns an exploration into the one that a row is about.
type change func(*explorer)

func allOf(changes ...change) change {
	return func(e *explorer) {
		for _, c := range changes {
			c(e)
		}
	}
}

// sendsIn changes the sends to orders in some runs without faults.
func sendsIn(edit func(*judge.Sends), runs ...int) change {
	return func(e *explorer) {
		for _, i := range runs {
			s := e.usual[i].Sends["orders"]
			edit(&s)
			e.usual[i].Sends["orders"] = s
		}
	}
}

func sends(edit func(*judge.Sends)) change { return sendsIn(edit, 0, 1) }

// requestsIn sets the numbers of the requests that have reached each partition of orders, in some runs without faults.
func requestsIn(partitions [][]int, runs ...int) change {
	return func(e *explorer) {
		for _, i := range runs {
			for partition, requests := range partitions {
				var batches []watch.Batch
				for _, n := range requests {
					batches = append(batches, watch.Batch{Request: n})
				}
				e.usual[i].Trace.Batches[accident.Target{Topic: "orders", Partition: int32(partition)}] = batches
			}
		}
	}
}

func notRun(kind accident.Kind, topic string) change {
	return func(e *explorer) {
		e.report.Runs = slices.DeleteFunc(e.report.Runs, func(r *report.Run) bool { return isAt(r.Scenario, kind, topic) })
	}
}

func notPlanned(kind accident.Kind) change {
	return allOf(notRun(kind, "orders"), func(e *explorer) {
		e.plan.Series = slices.DeleteFunc(e.plan.Series, func(s scenario.Scenario) bool { return isAt(s, kind, "orders") })
	})
}

func failedSends(ids ...string) change {
	return sends(func(s *judge.Sends) {
		for _, id := range ids {
			s.Undelivered = append(s.Undelivered, sent.Call{ID: id, Failed: true, Error: "invalid"})
		}
	})
}

func TestGaps(t *testing.T) {
	t.Parallel()
	oneRecord := sends(func(s *judge.Sends) { s.Delivered = 1 })
	wide := sends(func(s *judge.Sends) { s.Partitions = 2 })
	scattered := func(e *explorer) { e.baseline.Scattered = map[string]bool{"orders": true} }
	outOfTurn := func(s *judge.Sends) { s.InTurn = false }
	deadLetters := func(e *explorer) { e.report.Runs[0].Topics = []string{"dead"} }
	sameKey := func(e *explorer) {
		var records match.Recorder
		records.Add(match.Record{Key: "ann"})
		records.Add(match.Record{Key: "ann"})
		e.baseline.Outputs["orders"] = judge.Output{Records: records.Records()}
	}
	// Each row has at most one gap. want is a pattern for it.
	for name, c := range map[string]struct {
		change change
		want   string
	}{
		"complete":               {allOf(), ""},
		"replay":                 {allOf(oneRecord, func(e *explorer) { e.Only = []string{"pause@orders/0#1"} }), ""},
		"replay through go test": {allOf(oneRecord, func(e *explorer) { e.declined = e.plan.Series[:1] }), ""},
		"accepted kind":          {allOf(oneRecord, func(e *explorer) { e.Accept = []string{"reordered"} }), ""},
		"skipped accident":       {allOf(notPlanned(accident.NoLeader), func(e *explorer) { e.Skip = []string{"no-leader"} }), ""},

		"dead letters":         {deadLetters, "sends to dead.*after a failure"},
		"ignored dead letters": {allOf(deadLetters, func(e *explorer) { e.rules.Ignored = []string{"dead"} }), ""},
		"no calls":             {func(e *explorer) { e.usual[0].Sent = nil }, "sends to orders.*results"},
		"no client":            {func(e *explorer) { e.usual[0].Trace.Seen = nil }, "sends to orders.*no client"},

		"accident not planned":   {notPlanned(accident.NoLeader), "the timeouts of orders.*every run"},
		"two rules, one lack":    {notPlanned(accident.WriteRefused), "error handling and order of orders"},
		"accident for a replica": {allOf(notPlanned(accident.UncleanElection), sends(func(s *judge.Sends) { s.Replicas = 1 })), "elections of orders.*one replica"},
		"accident not supported": {
			allOf(notPlanned(accident.NoLeader), func(e *explorer) { e.baseline.Unsupported = []accident.Kind{accident.NoLeader} }),
			"timeouts of orders.*own brokers",
		},

		"one record":                  {oneRecord, "order of orders.*one record"},
		"scattered records":           {allOf(wide, scattered), "order of orders.*no key"},
		"scattered, but with one key": {allOf(wide, scattered, sameKey), ""},
		"scattered, but deleted":      {allOf(wide, scattered, sends(func(s *judge.Sends) { s.Deleted = true })), ""},
		"scattered in one partition":  {scattered, ""},
		"always the same partitions":  {wide, ""},
		"one request":                 {requestsIn([][]int{{1}, {1}}, 0, 1), "order of orders.*one request"},
		"one request in a slow run":   {requestsIn([][]int{{1}}, 1), ""},
		"a request for each":          {requestsIn([][]int{{1}, {2}}, 0, 1), "order of orders.*no partition"},
		"calls out of turn":           {sends(outOfTurn), "order of orders.*goroutines"},
		"out of turn in the first":    {sendsIn(outOfTurn, 0), ""},
		"out of turn in the second":   {sendsIn(outOfTurn, 1), ""},
		"last record refused":         {func(e *explorer) { e.baseline.Last[accident.Target{Topic: "orders"}] = 1 }, "order of orders.*refused"},

		"one usual failure":  {failedSends("bad-0"), `delivery of orders.*the send of "bad-0"`},
		"two usual failures": {failedSends("bad-0", "bad-1"), "delivery of orders.*2 sends"},
		"id of the input":    {sends(func(s *judge.Sends) { s.OnlySeeded = "order-7" }), `delivery of orders.*"order-7"`},
		"unknown settings":   {sends(func(s *judge.Sends) { s.MinISR = 0 }), "settings of orders.*DescribeConfigs"},
	} {
		e := explored("orders")
		c.change(e)
		gaps, err := e.weigh()
		if err != nil || len(gaps) > 1 || !matches(linesOf(gaps), c.want) {
			t.Errorf("%s: got %q and %v, want %q", name, gaps, err, c.want)
		}
	}
}

func linesOf(gaps []report.Gap) string { return strings.Join(lists.Map(gaps, report.Gap.String), "\n") }

// matches reports whether a text matches a pattern. The empty pattern asks for an empty text.
func matches(text, pattern string) bool {
	return (text == "") == (pattern == "") && regexp.MustCompile("(?s)"+pattern).MatchString(text)
}

// isUndecided reports whether an error says "could not tell" and matches a pattern. The empty pattern asks for no error.
func isUndecided(err error, pattern string) bool {
	if err == nil {
		return pattern == ""
	}
	return errors.Is(err, judge.ErrUndecided) && matches(err.Error(), pattern)
}

func TestRulesAddTheirAccidents(t *testing.T) {
	t.Parallel()
	var o Options
	o.enforceRules()
	if !slices.Contains(o.Also, "write-refused") || slices.Contains(o.Also, "") || !slices.Contains(o.FailOn, judge.Unsafe) {
		t.Errorf("got the accidents %q, and the kinds %q", o.Also, o.FailOn)
	}
}

func TestFailOnOnlyAddsToStrict(t *testing.T) {
	t.Parallel()
	o := Options{Strict: true, FailOn: []audit.Kind{judge.Untested}}
	if _, err := o.complete(scenario.Traits{}); err != nil || !slices.Contains(o.FailOn, judge.Hung) || !slices.Contains(o.FailOn, audit.Skipped) {
		t.Errorf("got the kinds %q, and %v", o.FailOn, err)
	}
}

func TestOrderBesideFailedSends(t *testing.T) {
	t.Parallel()
	e := explored("orders")
	allOf(sends(func(s *judge.Sends) { s.Delivered = 1 }), failedSends("bad-0", "bad-1"))(e)
	if gaps, err := e.weigh(); err != nil || !matches(linesOf(gaps), "order of orders, because only one of its sends succeeds") {
		t.Errorf("got %q and %v", gaps, err)
	}
}

func TestGapsOfAliases(t *testing.T) {
	t.Parallel()
	e := explored("orders", "bills-*", "bills-*.2")
	e.baseline.Aliases = alias.Learn(e.rules.Ignores, []string{"orders", "bills-ab", "bills-cd"}, []string{"orders", "bills-ef", "bills-gh"})
	const want = `^.*sends to bills-\*\.2.*random.*$`
	if gaps, err := e.weigh(); err != nil || !matches(linesOf(gaps), want) {
		t.Errorf("got %q and %v, want %s", gaps, err, want)
	}

	notRun(accident.NoLeader, "bills-*")(e)
	if _, err := e.weigh(); !isUndecided(err, "no-leader@bills") {
		t.Errorf("got %v, want an error, although the topic with a fixed name has had each accident", err)
	}
}

func TestTopicThatTheFirstRunLeavesEmptyNeedsEachAccident(t *testing.T) {
	t.Parallel()
	e := explored("orders", "traces")
	e.firstRun = new(usualRun("orders"))
	notRun(accident.NoLeader, "traces")(e)
	if _, err := e.weigh(); !isUndecided(err, "no-leader@traces") {
		t.Errorf("got %v", err)
	}
}

func TestUntriedAccidents(t *testing.T) {
	t.Parallel()
	untried := notRun(accident.NoLeader, "orders")
	leftOut := func(e *explorer) { e.report.LeftOut = 1 }
	atLimit := func(e *explorer) {
		e.Runs = len(e.report.Runs)
		e.scenarios = e.plan.Series[:e.Runs]
	}
	for name, c := range map[string]struct {
		change change
		want   string
	}{
		"not tried":             {untried, "no-leader@orders.*same records"},
		"not reached":           {func(e *explorer) { e.runsWith(accident.NoLeader, "orders")[0].Outcome = judge.NotReached }, "no-leader@orders"},
		"tried elsewhere":       {func(e *explorer) { e.runsWith(accident.NoLeader, "orders")[0].Scenario.Topic = "bills" }, "no-leader@orders"},
		"left out by go test":   {allOf(untried, func(e *explorer) { e.declined = append(e.declined, atFirstRecord(accident.NoLeader, "orders")) }), ""},
		"at no topic":           {func(e *explorer) { e.plan.Series = []scenario.Scenario{atFirstRecord(accident.NoLeader, "")} }, ""},
		"out of runs":           {allOf(untried, leftOut, atLimit), "--runs, which is 5"},
		"out of budget":         {allOf(untried, leftOut), "budget"},
		"just enough runs":      {allOf(untried, atLimit), "same records"},
		"the topic was deleted": {allOf(untried, sends(func(s *judge.Sends) { s.Deleted = true })), "delete orders"},
	} {
		e := explored("orders")
		c.change(e)
		if _, err := e.weigh(); !isUndecided(err, c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestUnreportedRecords(t *testing.T) {
	t.Parallel()
	noCalls := func(e *explorer) { e.usual[0].Sent = nil }
	noUsualCalls := func(e *explorer) { e.baseline.Sent = nil }
	noRecords := func(e *explorer) { e.usual[0].Outputs = nil }
	unknown := func(e *explorer) { e.usual[0].UnknownTopics = []string{"orders"} }
	noSuccess := sends(func(s *judge.Sends) { s.Delivered = 0 })
	unread := sends(func(s *judge.Sends) { s.Unread = true })
	for name, c := range map[string]struct {
		change change
		want   string
	}{
		"reported":                      {allOf(), ""},
		"no sends at all":               {func(e *explorer) { e.usual[0].Sends = nil }, "each send"},
		"records without calls":         {allOf(noCalls, noUsualCalls), "orders.*ignore"},
		"no calls at all":               {allOf(noCalls, noUsualCalls, func(e *explorer) { e.usual[0].Sends = nil }), "orders"},
		"ignored records":               {allOf(noCalls, noUsualCalls, func(e *explorer) { e.rules.Ignored = []string{"orders"} }), ""},
		"neither records nor calls":     {allOf(noCalls, noUsualCalls, noRecords), ""},
		"calls only without faults":     {noCalls, ""},
		"calls only in this run":        {noUsualCalls, ""},
		"unknown topic":                 {allOf(unknown, noSuccess), "orders.*exist"},
		"topic that is usually there":   {unknown, ""},
		"known topic without success":   {noSuccess, ""},
		"records that cannot be read":   {unread, "read all records of orders"},
		"no records that could be read": {allOf(unread, noRecords), ""},
	} {
		e := explored("orders")
		c.change(e)
		if err := e.checkUsual(); !isUndecided(err, c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestIgnoredTopicWithoutRecordsIsNotBlamed(t *testing.T) {
	t.Parallel()
	e := explored("orders")
	e.Ignore = []string{"beats"}
	if err := e.noPoints(scenario.Traits{}); !isUndecided(err, "sent no record.*flush") {
		t.Errorf("got %v", err)
	}
}
