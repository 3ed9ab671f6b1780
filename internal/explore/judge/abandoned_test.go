package judge

import (
	"slices"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// gaveUpOn lets the audit name an abandoned record.
func gaveUpOn(topic, record string) change {
	r := list(record).At(0)
	return audited(audit.Finding{Kind: audit.Abandoned, Topic: topic, Count: 1, Records: []audit.Record{{Key: r.Key, Value: r.Value}}})
}

func TestAbandonedRecordOutranksGuesses(t *testing.T) {
	t.Parallel()
	logger, warned := out("sold o-1", "sold o-2"), out("sold o-1", "an error")
	hashed := all(reads("x", "y"), out("first try f1", "first try f2"))
	status := all(consumer, wrote("status", "k:up"), compacted("status"), isRead("status"))
	statusRefused := all(gaveUpOn("status", "k:busy"), then(produce(Refused, "status", 0, "k:busy", 1)))
	tryAll(t, map[string]trial{
		"a warning":                     {program: logger, run: all(warned, gaveUpOn("out", "sold o-2")), want: "lost..."},
		"and a check that passes":       {program: logger, run: all(warned, gaveUpOn("out", "sold o-2")), rules: Rules{Checked: true}, want: "lost..."},
		"another was abandoned":         {program: logger, run: all(warned, gaveUpOn("out", "sold o-1")), want: "unclear..."},
		"sent again with a new id":      {program: logger, run: all(out("sold o-1", "sold o-3"), gaveUpOn("out", "sold o-2")), want: "unclear..."},
		"no marker/a warning":           {program: hashed, run: all(out("first try f1", "an error"), gaveUpOn("out", "first try f2")), want: "lost..."},
		"no marker/sent again":          {program: hashed, run: all(out("first try f1", "next try f2"), gaveUpOn("out", "first try f2")), want: "unclear..."},
		"a status":                      {program: status, run: statusRefused, want: `unclear: status lacks "busy"...`},
		"a restart replaces nothing":    {program: status, run: all(statusRefused, killed, wrote("status")), want: `unclear: status lacks "busy"...`},
		"the next instance has its own": {program: status, run: all(statusRefused, killed, wrote("status", "n:busy")), want: "fine"},
		"a status that is replaced":     {program: status, run: all(statusRefused, then(produce(Stored, "status", 0, "k:up", 2))), want: "fine"},
	})
}

// during sets the records that are stored while each call is under way.
func during(calls ...[]string) change {
	return func(h *History) {
		out(slices.Concat(calls...)...)(h)
		for i, records := range calls {
			then(Event{Kind: Stored, Topic: "out", Records: list(records...)}, Event{Kind: CallAccepted, Call: i + 1})(h)
		}
	}
}

func TestRepeatedCallExcusesNoLack(t *testing.T) {
	t.Parallel()
	numbered := serves("id 501", "id 502", "id 503")
	oneEach := func(a, b, c string) change { return during([]string{a}, []string{b}, []string{c}) }
	shifted := oneEach("id 501", "id 503", "id 504")
	tryAll(t, map[string]trial{
		"an id is used up":       {program: numbered, run: all(secondRepeated, shifted), want: "fine", omits: "a call was repeated"},
		"a repeat hides a loss":  {program: numbered, run: all(secondRepeated, during([]string{"id 501"}, []string{"id 503", "id 504"}, nil)), want: "unclear..."},
		"without a repeat":       {program: numbered, run: shifted, want: "unclear..."},
		"in a crash loop":        {program: numbered, run: all(secondRepeated, killed, killed, shifted), want: "unclear..."},
		"a copy in its place":    {program: numbered, run: all(secondRepeated, oneEach("id 501", "id 504", "id 504")), want: "unclear..."},
		"a warning in its place": {program: serves("sold o-1", "sold o-2", "sold o-3"), run: all(secondRepeated, killed, oneEach("sold o-1", "a repeat was ignored", "sold o-3")), want: "unclear..."},
		"a warning and a new id": {program: numbered, run: all(secondRepeated, out("id 501", "an error", "id 503", "id 504")), want: "unclear..."},
		"too few records":        {program: numbered, run: all(secondRepeated, out("id 501", "id 504")), want: "unclear..."},
		"each attempt is stored": {program: endpoint, run: all(secondRepeated, out("a", "b", "b", "c"), foundByAudit(audit.Duplicated)), want: "fine"},
		"more than that":         {program: endpoint, run: all(secondRepeated, out("a", "b", "b", "b", "c")), want: "duplicated..."},
	})
	thrice := func(h *History) { h.Calls[1].Attempts = 3 }
	tryExperiments(t, map[string]experimentRow{
		"each attempt adds to a total": {program: sums, calls: true, input: "a 10,a 3,a 20", handled: "01112", run: thrice, want: "fine"},
		"only one of two repeats does": {
			program: sums, calls: true, input: "a 1,a 1,a 1,a 1,a 1", handled: "012334", want: "fine",
			run: all(killed, then(Event{Kind: CallAccepted, Call: 1}), saw(Noted), func(h *History) { h.Calls[2].Attempts, h.Calls[3].Attempts = 2, 2 }),
		},
	})
}
