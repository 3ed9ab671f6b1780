package judge

import (
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// withSends returns a run in which some sends to each topic have succeeded, and one has failed if the number is negative.
func withSends(topics map[string]int) History {
	h := History{Sends: map[string]Sends{}}
	for topic, n := range topics {
		s := Sends{Results: sent.Results{Delivered: max(n, 0)}}
		if n < 0 {
			s.Undelivered = []sent.Call{{ID: "order-1", Failed: true, Error: "too late for " + topic}}
			h.FailedSends++
		}
		h.Sent = append(h.Sent, topic)
		h.Sends[topic] = s
	}
	return h
}

func strictRules(accepted ...string) Rules {
	return Rules{Test: true, Strict: true, FailOn: []audit.Kind{Undelivered, Hung, audit.Lost, audit.Duplicated}, Accepted: accepted}
}

func TestFailedSendInAnAccident(t *testing.T) {
	t.Parallel()
	loses := func(h *History) { h.Audit.Findings = []audit.Finding{{Kind: audit.Lost, Topic: "orders", Count: 1}} }
	duplicates := func(h *History) {
		h.Audit.Findings = []audit.Finding{{Kind: audit.Duplicated, Topic: "orders", Count: 1}}
	}
	hangs := func(h *History) { h.End = TimedOut }
	refuses := func(h *History) { h.Accident.Effect = RefusesWrite }
	endsWithoutError := func(end End, objection string) func(*History) {
		return func(h *History) {
			h.Sends, h.FailedSends = nil, 0
			h.End, h.Objection = end, objection
		}
	}
	for name, c := range map[string]struct {
		change      func(*History)
		accepted    string
		undelivered int
		gaveUp      bool
	}{
		"temporary":                {undelivered: 1},
		"accepted":                 {accepted: "undelivered", gaveUp: true},
		"refused":                  {change: refuses},
		"refused and accepted":     {change: refuses, accepted: "undelivered"},
		"silent":                   {change: func(h *History) { h.Accident.Name = "silent-connection" }},
		"accident not reached":     {change: func(h *History) { h.Accident.Happened = false }},
		"after a loss":             {change: loses},
		"after an accepted loss":   {change: loses, accepted: "lost", undelivered: 1},
		"after another finding":    {change: duplicates, undelivered: 1},
		"after a hang":             {change: hangs},
		"after an accepted hang":   {change: hangs, accepted: "hung", undelivered: 1},
		"skipped too":              {change: func(h *History) { h.End = Failed }, undelivered: 1},
		"only skipped":             {change: endsWithoutError(Failed, ""), undelivered: 1},
		"only skipped, accepted":   {change: endsWithoutError(Failed, ""), accepted: "undelivered", gaveUp: true},
		"only failed its check":    {change: endsWithoutError(Failed, "the test failed")},
		"no failure":               {change: endsWithoutError(Succeeded, "")},
		"no failure, but accepted": {change: endsWithoutError(Succeeded, ""), accepted: "undelivered"},
	} {
		normal := Learn(withSends(map[string]int{"orders": 1}))
		h := withSends(map[string]int{"orders": -1})
		h.Accident = Accident{Name: "no-leader", Happened: true}
		if c.change != nil {
			c.change(&h)
		}
		rules := strictRules(c.accepted)
		found := slices.DeleteFunc(Judge(&h, normal, rules).Findings, func(f Finding) bool { return f.Kind != Undelivered })
		if gaveUp := h.GaveUp(normal, rules); len(found) != c.undelivered || gaveUp != c.gaveUp {
			t.Errorf("%s: got %d undelivered and GaveUp %v, want %d and %v", name, len(found), gaveUp, c.undelivered, c.gaveUp)
		}
	}
}

func TestLeaderThatStaysDownIsACause(t *testing.T) {
	t.Parallel()
	for _, staysDown := range []bool{false, true} {
		h := withSends(map[string]int{"orders": -1})
		h.Accident = Accident{Name: "crash-before-write", Happened: true, StaysDown: staysDown}
		found := Judge(&h, Learn(withSends(map[string]int{"orders": 1})), strictRules()).Findings
		if len(found) != 1 || slices.Contains(found[0].Causes, DeadLeader) != staysDown {
			t.Errorf("StaysDown is %v: got %+v", staysDown, found)
		}
	}
}

func TestUsualFailuresAreExcused(t *testing.T) {
	t.Parallel()
	results := func(delivered int, failed ...string) sent.Results {
		r := sent.Results{Delivered: delivered}
		for _, id := range failed {
			r.Undelivered = append(r.Undelivered, sent.Call{ID: id})
		}
		return r
	}
	for name, c := range map[string]struct {
		now  sent.Results
		want []sent.Call
	}{
		"the same":                {results(2, "bad"), nil},
		"another id in each run":  {results(2, "worse"), nil},
		"a further failure":       {results(2, "bad", "order-2"), []sent.Call{{ID: "order-2"}}},
		"a failure that ends all": {results(1, "order-1"), []sent.Call{{ID: "order-1"}}},
	} {
		if got := newlyUndelivered(c.now, results(2, "bad")); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestFailedSendWithoutFaults(t *testing.T) {
	t.Parallel()
	for text, lacksFlush := range map[string]bool{"client closed": true, "the order has no items": false} {
		h := withSends(map[string]int{"orders": -1})
		h.Sends["orders"].Undelivered[0].Error = text
		found := Judge(&h, nil, strictRules()).Findings
		if (len(found) == 1 && slices.Contains(found[0].Causes, NoFlush)) != lacksFlush {
			t.Errorf("%s: got %+v", text, found)
		}
		if err := h.CheckSuccess(strictRules(), false); err == nil || strings.Contains(err.Error(), "Flush each producer") != lacksFlush {
			t.Errorf("%s: got %v", text, err)
		}
	}
}

func TestFailureBesideASuccess(t *testing.T) {
	t.Parallel()
	h := withSends(map[string]int{"orders": -1})
	h.Sends["orders"] = Sends{Results: sent.Results{Delivered: 1, Undelivered: h.Sends["orders"].Undelivered}}
	if err := h.CheckSuccess(strictRules(), false); err != nil {
		t.Error(err)
	}
}

func TestCheckSuccess(t *testing.T) {
	t.Parallel()
	var oneRecord match.Recorder
	oneRecord.Add(match.Record{Value: "beat"})
	for name, c := range map[string]struct {
		sends map[string]int
		// output is a topic that has a record, and seeded is 1 if that is input.
		output                       string
		seeded                       int
		strict, hasFinding, refusals bool
		want                         string
	}{
		"success":                       {sends: map[string]int{"orders": 1}, strict: true},
		"no sends":                      {strict: true},
		"a topic without results":       {sends: map[string]int{"bills": 1, "orders": 0}, strict: true},
		"only failures":                 {sends: map[string]int{"orders": -1}, want: "too late for orders"},
		"only failures, with a finding": {sends: map[string]int{"orders": -1}, hasFinding: true, want: "too late for orders"},
		"one topic fails":               {sends: map[string]int{"bills": 1, "orders": -1}},
		"one topic fails, strict":       {sends: map[string]int{"bills": 1, "orders": -1}, strict: true, want: "too late for orders"},
		"the finding says more":         {sends: map[string]int{"bills": 1, "orders": -1}, strict: true, hasFinding: true},
		"record without a call":         {sends: map[string]int{"orders": -1}, output: "bills"},
		"record of a failed send":       {sends: map[string]int{"orders": -1}, output: "orders", want: "too late"},
		"record that is input":          {sends: map[string]int{"orders": -1}, output: "bills", seeded: 1, want: "too late"},
		"record that is ignored":        {sends: map[string]int{"orders": -1}, output: "beats", want: "too late"},
		"refusal without a call":        {refusals: true, want: "refused"},
		"refusal with a call":           {sends: map[string]int{"orders": -1}, refusals: true, want: "too late"},
		"refusal with a finding":        {refusals: true, hasFinding: true},
		"refusal beside a success":      {sends: map[string]int{"bills": 1}, refusals: true, strict: true},
	} {
		h := withSends(c.sends)
		if c.output != "" {
			h.Outputs = map[string]Output{c.output: {Records: oneRecord.Records(), Seeded: c.seeded}}
		}
		if c.refusals {
			h.Audit.Findings = []audit.Finding{{Kind: audit.Abandoned, Topic: "orders", Cause: "refused"}}
		}
		err := h.CheckSuccess(Rules{Strict: c.strict, Ignored: []string{"beats"}}, c.hasFinding)
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestWhoLacksFirstRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		site                               string
		end                                End
		asked, onlySends, missed, hasInput bool
		// line is "" unless the test lacks it.
		line string
	}{
		"Go":                    {site: "a_test.go:1", end: TimedOut, line: "`if !c.FirstRun() { return }`"},
		"Python":                {site: "test_a.py:1", end: Failed, line: "`if not kafka.first_run: return`"},
		"Node":                  {site: "a.test.ts:1", end: Failed, line: "`if (!kafka.firstRun) return`"},
		"Java":                  {site: "ATest.java:1", end: Failed, line: "`if (!kafka.firstRun()) return;`"},
		"it has the line":       {end: Failed, asked: true},
		"it has a retry topic":  {end: Failed, hasInput: true},
		"it does not read":      {end: TimedOut, onlySends: true},
		"there was no accident": {end: Failed, missed: true},
	} {
		h := withSends(map[string]int{"orders": 1})
		h.AskedFirstRun = c.asked
		if !c.onlySends {
			h.ReadBack = []string{"orders"}
		}
		if c.hasInput {
			var input match.Recorder
			input.Add(match.Record{Value: "order-1"})
			h.Sources = map[string]Source{"input": {Records: input.Records(), Foreign: true}}
		}
		normal := Learn(h)
		h.Accident = Accident{Name: "leader-moves", Request: "OffsetCommit", Happened: !c.missed}
		h.End = c.end
		h.Objection = "the test failed"
		rules := strictRules()
		rules.Test = true
		rules.Site = c.site
		if f := Judge(&h, normal, rules).Findings[0]; f.Mistake.LacksFirstRun != (c.line != "") || !strings.Contains(f.Fix, c.line) {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}

func TestFailedCheckAfterARedeliveryIsNotHidden(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*History){
		"the test reads its own records": func(*History) {},
		"it reads only its input":        func(h *History) { h.ReadBack = nil },
		"it has asked for the first run": func(h *History) { h.AskedFirstRun = true },
		"it panics":                      func(h *History) { h.Stack = []string{"books_test.go:12"} },
		"it was restarted":               func(h *History) { h.Restarts = 1 },
		"it hangs":                       func(h *History) { h.End = TimedOut },
		"it hangs with a dead leader":    func(h *History) { h.End, h.Accident.StaysDown = TimedOut, true },
	} {
		h := withSends(map[string]int{"orders": 1})
		h.ReadBack = []string{"orders"}
		first := h
		h.Accident = Accident{Name: "no-leader", Request: "OffsetCommit", Happened: true}
		h.End = Failed
		change(&h)
		first.ReadBack, first.AskedFirstRun = h.ReadBack, h.AskedFirstRun
		normal := Learn(first)
		h.Audit.Findings = []audit.Finding{{Kind: audit.Redelivered, Topic: "orders", Group: "books", Count: 1}}
		h.Objection = "the test failed"
		rules := strictRules()
		rules.Test = true
		rules.Site = "books_test.go:1"
		f := Judge(&h, normal, rules).Findings[0]
		if !strings.Contains(f.Why, "got records again") || !strings.Contains(f.Fix, "idempotent") || strings.Contains(f.Fix, "FirstRun") {
			t.Errorf("%s: why %q, fix %q", name, f.Why, f.Fix)
		}
	}
}
