package judge

import (
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// source gives the program a further topic to read, and counts its records as input.
func source(topic string, s Source) change {
	return func(h *History) {
		old := h.Sources[topic]
		h.Sources[topic] = s
		h.Input.Records += s.Records.Len() - old.Records.Len()
		h.Input.Uncommitted += s.unpassed() - old.unpassed()
	}
}

func TestWhatIsLearned(t *testing.T) {
	t.Parallel()
	compared := func(rules Rules) func(*Normal) bool {
		return func(n *Normal) bool { return len(n.Compared(rules)) > 0 }
	}
	varies := func(n *Normal) bool { return n.Varies("out") }
	hasMarkers := func(n *Normal) bool { return n.models["out"].HasMarkers() }
	hasMoreWork := func(n *Normal) bool { return n.work.Len() > 3 }
	trimmed := marked("out", func(o *Output) { o.Trimmed = true })
	lookup := source("cities", Source{Records: list("oslo"), Foreign: true, Lookup: true})
	readsOwnTotals := source("totals", Source{Records: list("x")})
	restores := func(n *Normal) bool { return n.RestoresFrom("totals") }
	for name, c := range map[string]struct {
		program, second change
		ask             func(*Normal) bool
		want            bool
	}{
		"a varying output is not compared":         {job, out("a"), compared(Rules{}), false},
		"nor is an expected one without markers":   {job, nil, compared(Rules{Expected: []string{"out"}}), false},
		"a trimmed output varies":                  {all(job, trimmed), nil, varies, true},
		"so does one with more than its markers":   {consumer, out("a", "b", "c", "up"), varies, true},
		"a record of a call has its own marker":    {endpoint, nil, hasMarkers, true},
		"unless input may have caused it":          {all(endpoint, reads("x")), nil, hasMarkers, false},
		"or some record follows no call":           {all(endpoint, out("a", "b", "c", "d")), nil, hasMarkers, false},
		"the program's own records are no work":    {all(consumer, retried("step", "x")), nil, hasMoreWork, false},
		"nor is a lookup, even without any commit": {all(consumer, committed(0), lookup), nil, hasMoreWork, false},
		"a log of events has no rows":              {consumer, nil, (*Normal).HasRows, false},
		"nor has a log that varies":                {all(consumer, out("a", "b", "c", "up")), job, (*Normal).HasRows, false},
		"nor one whose rows never agree":           {all(consumer, out("some words")), out("a few more words"), (*Normal).HasRows, false},
		"its own uncommitted topic restores state": {all(consumer, readsOwnTotals), nil, restores, true},
		"unless the program never commits":         {all(consumer, committed(0), readsOwnTotals), nil, restores, false},
		"such a topic passes no work on":           {all(consumer, readsOwnTotals), nil, (*Normal).passesWorkOn, false},
	} {
		if got := c.ask(trial{program: c.program, second: c.second}.normal()); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhenARunIsComplete(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		program, run change
		want         bool
	}{
		"rows in another order":       {all(consumer, wrote(Results, "a", "b")), wrote(Results, "b", "a"), true},
		"an unknown record in a log":  {out("x", "x"), out("x", "x", "new"), true},
		"fewer records than expected": {job, foundByAudit(audit.Missing), false},
	} {
		run := history(c.program, c.run)
		if got := Learn(history(c.program)).Complete(&run, Rules{}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhichRecordsAreLeftForTheNextStart(t *testing.T) {
	t.Parallel()
	passedOne := map[int32]int64{0: 1}
	// The run has one more record in a second topic, and has not passed it.
	for name, usual := range map[string]Source{
		"its own topic, in which it commits": {Records: list("x"), Passed: passedOne},
		"its retry topic":                    {},
		"a topic of others":                  {Records: list("x"), Foreign: true},
	} {
		longer := usual
		longer.Records = list([]string{"x", "y"}[:usual.Records.Len()+1]...)
		run := history(consumer, source("more", longer))
		if !Learn(history(consumer, source("more", usual))).LeavesInput(&run) {
			t.Errorf("a record in %s is not left", name)
		}
	}
	ownOffsets := all(consumer, committed(0))
	if run := history(ownOffsets, source("more", Source{Records: list("x")})); Learn(history(ownOffsets)).LeavesInput(&run) {
		t.Error("a program that never commits has left input")
	}
}

// Without faults there is nothing to compare with, so only the audit can find a mistake.
func TestRunWithoutFaults(t *testing.T) {
	t.Parallel()
	missing := foundByAudit(audit.Missing)
	refusal := func(h *History) { h.Accident.Effect = RefusesWrite }
	for name, c := range map[string]struct {
		run  change
		want string
	}{
		"no finding":             {consumer, "fine"},
		"too few records":        {all(consumer, missing), "lost; unknown 1 []"},
		"a job may not flush":    {all(job, missing), "lost; never-stored 1 []"},
		"it reports a failure":   {all(consumer, missing, restarted, ended(Failed)), "gave-up"},
		"too many records":       {all(job, foundByAudit(audit.Extra)), "duplicated; unexpected 1 []"},
		"after a rebalance":      {all(job, foundByAudit(audit.Extra), foundByAudit(audit.Redelivered)), "duplicated; delivered-again 1 []"},
		"an acknowledged loss":   {all(job, audited(acks1)), "lost; audited 1 [c]"},
		"a repeat of a producer": {all(job, foundByAudit(audit.Duplicated)), "duplicated; audited 1 []"},
		"an accident that has not happened explains nothing": {
			all(job, refusal, missing, foundByAudit(audit.Duplicated)), "duplicated; audited 1 []; never-stored 1 []",
		},
	} {
		run := history(c.run)
		if got := summary(Judge(&run, nil, Rules{FailOn: []audit.Kind{audit.Lost, audit.Duplicated}})); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestRepeatWithoutFaultsIsNotOwed(t *testing.T) {
	t.Parallel()
	repeats := all(consumer, out("a", "a", "b", "c"), foundByAudit(audit.Redelivered))
	tryAll(t, map[string]trial{
		"only the repeat is missing": {program: repeats, run: all(out("a", "b", "c"), killed), want: "unclear..."},
		"both records are missing":   {program: repeats, run: all(out("b", "c"), killed), want: "lost..."},
	})
}
