package judge

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

const (
	amounts  = "a 10,b 3,a 20,b 7,a 45,b 16"
	statuses = "a new,b new,a paid,b paid"
)

func TestControlsExplainRows(t *testing.T) {
	t.Parallel()
	paidAt := keeps(func(row, value string) string {
		if value == "paid" {
			return row + "2026-05-04T08:10:01"
		}
		return "2026-05-04T08:10:00|"
	})
	tryExperiments(t, map[string]experimentRow{
		"the same":    {program: sums, input: amounts, handled: "012|345", run: resumed(3), want: "fine"},
		"lost":        {program: sums, input: amounts, handled: "01|345", run: resumed(3), want: `lost; early-commit 1 [a 20]has "a|55" instead of "a|75"`, controls: 1},
		"twice":       {program: sums, input: amounts, handled: "012|2345", run: resumed(2), want: `duplicated; applied-twice 1 [a 20]has "a|95" instead of "a|75"`, controls: 2},
		"falls/lost":  {program: sums, input: "a -10,a -3,a -20", handled: "0|2", run: resumed(2), want: `lost; early-commit 1 [a -3]has "a|-30" instead of "a|-33"`},
		"falls/twice": {program: sums, input: "a -10,a -3,a -20", handled: "01|12", run: resumed(1), want: "duplicated..."},
		"update":      {program: upserts, input: statuses, handled: "01|3", run: resumed(3), want: `lost; early-commit 1 [a paid]has "a|new" instead of "a|paid"`},
		"delete": {
			program: upserts, input: "a new,b new,a deleted,b paid", handled: "01|3", run: resumed(3), want: "lost; early-commit 1 [a deleted]has \"a|new\", which...",
		},
		"filled in later": {
			program: paidAt, input: statuses, handled: "01|3", run: resumed(3), want: "lost; early-commit 1 [a paid]...",
			second: wrote(Results, "a|2026-05-04T08:11:00|2026-05-04T08:11:01", "b|2026-05-04T08:11:02|2026-05-04T08:11:03"),
		},
		"a time from the input":     {program: upserts, input: "a 08:10,a 08:15,b 08:15,b 08:10", handled: "0|23", run: resumed(2), want: "lost; early-commit 1 [a 08:15]..."},
		"floats in another order":   {program: sums, input: "a 0.1,a 0.2,a 0.3,b 0.1,b 0.2,b -0.3", handled: "210543", want: "fine"},
		"taken for done":            {program: sums, input: amounts, handled: "01|345", run: all(resumed(2), commitsAll), want: "lost; taken-for-done early-commit 1 [a 20]..."},
		"skipped after an error":    {program: sums, input: amounts, handled: "2345", run: all(had(FailsHandler), saw(Noted)), want: "lost; skipped-on-error 2 [a 10 b 3]..."},
		"all since the last commit": {program: sums, input: amounts, handled: "012345|012345", run: resumed(0), want: "duplicated; applied-twice 6...", controls: 4},
		"an old result wins": {
			program: upserts, input: "a new,a paid,a sent,b new,b paid,b sent", handled: "012345|0", run: resumed(0), want: "lost; overtaken 1 [a new]...",
		},
		"two losses in one total": {
			program: sums, input: amounts, handled: "1|23|5", run: all(resumed(1), resumed(5)), want: "lost; early-commit 2 [a 10 a 45]...", controls: 4,
		},
		"a loss and a repeat": {
			program: sums, input: amounts, handled: "1|234|45", run: all(resumed(1), resumed(4)),
			want: `lost; early-commit 1 [a 10]has "a|110" instead of "a|75"; applied-twice 1 [a 45]...`,
		},
		"repeated at each restart": {
			program: sums, input: amounts, handled: "0|0|01|12345", run: all(resumed(0), resumed(0), resumed(1)),
			want: "duplicated; applied-twice 2 [a 10 b 3]...",
		},
		"two batches are repeated": {
			program: sums, input: amounts, handled: "01|012345|45", run: all(resumed(0), resumed(4)), want: "duplicated; applied-twice 4...",
		},
		"losses that shift serial ids": {
			program: func(input []string) change { // each row has the number of its first record
				var keys, lines []string
				for _, in := range input {
					if in != restart && !slices.Contains(keys, in[:1]) {
						keys = append(keys, in[:1])
					}
				}
				for _, r := range history(sums(input)).Outputs[Results].Records.All() {
					lines = append(lines, fmt.Sprint(slices.Index(keys, r.Value[:1])+1, "|", r.Value))
				}
				return wrote(Results, lines...)
			},
			input: amounts, handled: "|123|5", run: all(resumed(1), resumed(5)), want: "lost; early-commit 2 [a 10 a 45]...", controls: 6,
		},
		"a frozen instance overwrites": {
			program: upserts, input: "a new,a paid,a sent,b new,b paid,b sent", handled: "012345|0", want: "lost; overwritten 1 [a new]...",
			run: all(resumed(0), func(h *History) { h.Accident.Causes = []Cause{Overwritten, DroppedOnRevoke} }),
		},
		"own offsets that stop": {
			program: sums, input: amounts, handled: "01234", both: committed(0), run: all(resumed(5), readOn(5)),
			want: `unclear: --results has "b|10" instead of "b|26", and nothing shows whether the next start...`,
		},
	})
}

func TestLimitsOfControls(t *testing.T) {
	t.Parallel()
	tryExperiments(t, map[string]experimentRow{
		"only the explained row is shown": {
			program: sums, input: amounts, run: all(resumed(4), wrote(Results, "a|999", "b|19")), want: `lost; early-commit 1 [b 7]has "b|19" instead of "b|26"`,
		},
		"explained in part": {
			program: sums, input: amounts, run: all(resumed(3), wrote(Results, "a|55", "b|999")), want: `lost; early-commit 1 [a 20]has "a|55" instead of "a|75"`,
		},
		"the likeliest part is shown": {
			program: sums, input: "a 10,b 3,a 20,b 7,c 1,c 2", run: all(resumed(3), wrote(Results, "a|10", "b|3", "c|999")), want: "lost; early-commit 1 [a 20]...",
		},
		"not explained": {
			program: sums, input: amounts, run: all(resumed(3), wrote(Results, "a|75", "b|999")), controls: usualControls,
			want: `unclear: --results has "b|999" instead of "b|26" (column 2)`,
		},
		"never received twice": {
			program: sums, input: amounts, handled: "012|3345", want: "unclear...",
			run: all(resumed(3), func(h *History) { h.Events[0].End = 3 }),
		},
		"after a bad record": {
			program: sums, input: amounts, handled: "12345", want: "lost; skipped-on-error 1 [a 10]...",
			run: all(fed(strings.Split("garbage,"+amounts, ",")...), had(AddsBadInput), saw(Noted)),
		},
		"left for the next start": {program: sums, input: amounts, handled: "01234", run: all(resumed(5), committed(5)), want: "unfinished"},
		"a dead letter":           {program: sums, input: amounts, handled: "01|345", run: all(resumed(3), wrote("dead", "a 20")), want: "gave-up"},
		"an amount is no marker": {
			program: keeps(func(row, value string) string { return "qty " + add(strings.TrimPrefix(row, "qty "), value[4:]) }),
			input:   "a qty 2,a qty 3,b qty 5,b qty 6", handled: "01|123", run: resumed(1), want: "duplicated...",
		},
		"only three are named": {program: sums, input: amounts, handled: "012345|012345", run: resumed(0), want: "duplicated...", says: "and 3 more"},
		"an old result of another partition": {
			program: upserts, input: "a new,a paid,a sent,b new,b paid,b sent", handled: "012345|0", run: resumed(0),
			both: func(h *History) { h.Sources["in"].Passed[1] = 0 }, want: "lost; overtaken unordered 1 [a new]...",
		},
		"a wide change covers them by chance": {
			program: sums, input: "a 8,a 1,b 4,a 2,d 5", handled: "024", want: "lost; early-commit 2 [a 2 a 1]...",
			run: all(had(FailsHandler), then(step(Committed, "in", 0, 4)), saw(Noted)),
		},
		"an output that never changes is no witness": {
			program: both(sums, func([]string) change { return wrote("info", "up") }), input: amounts, handled: "01|345", run: resumed(3), want: "lost...",
		},
	})
}

func TestControlsTellHarmlessDifferences(t *testing.T) {
	t.Parallel()
	const orders = "a 10 o-1,b 3 o-2,a 20 o-3,b 7 o-4"
	totals := keeps(func(row, value string) string { return add(row, strings.Fields(value)[0]) })
	bills := each("bills", func(in string, _, _ int) string { return in })
	metric := each("metrics", func(_ string, _, local int) string { return fmt.Sprint("m:", local) })
	numbered := each(Results, func(in string, n, _ int) string { return fmt.Sprint(n, "|", in) })
	counted := each(Results, func(in string, _, local int) string { return fmt.Sprint(in, "|", local) })
	forgets := func(input []string) change { return sums(input[slices.Index(input, restart)+1:]) }
	// Like an upsert in PostgreSQL, each record uses up an id.
	usesUpIDs := func(input []string) change {
		n := 0
		return keeps(func(row, _ string) string {
			if n++; row == "" {
				return strconv.Itoa(n)
			}
			return row
		})(input)
	}
	seen := each(Results, func(in string, _, _ int) string { return "seen " + in })
	tryExperiments(t, map[string]experimentRow{
		"a metric of each process": {
			program: both(bills, metric), input: orders, handled: "01|23", run: resumed(2),
			want: `unclear: metrics has "2" instead of "4" for the key "m", as if input had been lost, but bills shows that it was handled (column 1)`,
		},
		"a metric beside hashes": {
			program: both(each("bills", func(in string, _, _ int) string { return fmt.Sprintf("h%x", in) }), metric),
			input:   orders, handled: "01|23", run: resumed(2), want: "unclear: metrics has...",
		},
		"a counter in each row": {program: counted, input: orders, handled: "0|123", run: resumed(1), want: "unclear: --results has \"b 3 o-2|1\" instead..."},
		"a total in memory":     {program: forgets, input: amounts, handled: "01|2345", run: resumed(2), want: "lost; state-in-memory early-commit 2..."},
		"beside a table of ids": {
			program: both(seen, totals), input: orders, want: "lost; taken-for-done early-commit 1 [a 20 o-3]...",
			run: all(resumed(2), commitsAll, both(seen, func([]string) change { return wrote(Results, "a|10", "b|10") })(strings.Split(orders, ","))),
		},
		"serial ids": {program: numbered, input: "a x,b x,a x,c x", handled: "012|0123", run: resumed(0), want: "duplicated; stored-twice 3..."},
		"ids like serial ids": {
			program: each(Results, func(in string, n, _ int) string { return fmt.Sprint(n, "|order ", in) }),
			input:   "1,2,3", handled: "01|12", run: resumed(1), want: "duplicated; stored-twice 1 [2|order 2]",
		},
		"serial ids that do not shift": {
			program: numbered, input: "a x,b x,a x,c x", handled: "0123|3", run: resumed(3),
			want: `duplicated; stored-twice 1 [c x]has 5 lines instead of 4, among them "5|c x"`,
		},
		"ids are used up": {
			program: usesUpIDs, input: "a x,b x,a y,c x", handled: "01|123", run: resumed(1), want: `unclear: --results has "c|5" instead of "c|4", as it does if input comes twice (column 2)`,
		},
		"totals like ids":         {program: sums, input: "a 1,b 1,b 1,c 1,c 1,c 1", handled: "0123|345", run: resumed(3), want: "duplicated..."},
		"serial ids after a stop": {program: numbered, input: "a x,b x,a x,c x", handled: "012|0123", run: all(resumed(0), had(Stops)), want: "duplicated; stored-twice 3..."},
	})
}

func TestControlsExplainTopics(t *testing.T) {
	t.Parallel()
	hashed := each("out", func(in string, _, _ int) string { return fmt.Sprintf("%c:h%x", in[0], in) })
	withIDs := func(input []string) change {
		sum := ""
		return each("out", func(in string, _, _ int) string {
			sum = add(sum, strings.Fields(in)[1])
			return "k:" + in[:3] + " sum " + sum
		})(input)
	}
	keyedSteps := func(input []string) change {
		return steps(strings.Split(strings.ReplaceAll(strings.Join(input, ","), ":", " "), ","))
	}
	window := func(input []string) change {
		return func(h *History) {
			h.Outputs["out"] = history(sums(input)).Outputs[Results]
		}
	}
	tryExperiments(t, map[string]experimentRow{
		"running/lost": {
			program: steps, input: amounts, handled: "01|345", run: resumed(3), want: `lost; early-commit 1 [a 20]has "55" instead of "75" for the key "a"`,
		},
		"running/twice":             {program: steps, input: amounts, handled: "012|2345", run: resumed(2), want: "duplicated; applied-twice 1 [a 20]..."},
		"a step is left out":        {program: steps, input: "a 1,a 1,a 1", run: all(out("a:1", "a:3"), resumed(2)), want: `unclear: out lacks "2"...`, controls: 1},
		"not explained":             {program: steps, input: amounts, run: all(out("a:75", "b:99"), resumed(2)), want: `unclear: out has "99" instead of "26"...`},
		"after a key with one step": {program: steps, input: "b 5,a 1,a 1,a 1", run: all(out("b:5", "a:1", "a:1", "a:3"), resumed(3)), want: "fine"},
		"without keys, repeated": {
			program: each("out", func(_ string, n, _ int) string { return fmt.Sprint("total ", 10*n) }), input: "a,b,c", handled: "01|12", run: resumed(1),
			want: `unclear: out has "total 40", which no run without faults had, as it does if input comes twice...`,
		},
		"in another order": {program: steps, input: amounts, handled: "420135", want: "fine"},
		"events of one key": {
			program: hashed, input: amounts, handled: "01|345", run: resumed(3), want: "lost; early-commit taken-for-done 1 [h61203230]", controls: 1,
		},
		"an unknown step before the usual row": {
			program: each("out", func(in string, _, _ int) string { return strings.Replace(in, " ", ":", 1) }), input: statuses,
			run: all(out("a:new", "b:new", "a:held", "a:paid", "b:paid"), resumed(3)), want: `unclear: out has "held"...`,
		},
		"beside markers":             {program: withIDs, input: "o-1 10,o-2 20,o-3 40", handled: "01|12", run: resumed(1), want: "duplicated; applied-twice 1 [o-2 20]..."},
		"without keys":               {program: window, input: amounts, handled: "01|345", run: resumed(3), want: "lost; early-commit 1 [a 20]...", controls: 1},
		"the input has the key":      {program: keyedSteps, input: "b:5,a:1,a:1,a:1", run: all(out("b:5", "a:1", "a:1", "a:3"), resumed(3)), want: "fine"},
		"markers show the loss":      {program: withIDs, input: "o-1 10,o-2 20,o-3 40", handled: "0|2", run: resumed(2), want: "lost; early-commit 1...", controls: none},
		"a failed call is no excuse": {program: steps, calls: true, input: "a 1,a 1,a 1", run: all(out("a:9"), secondRefused), want: "unclear..."},
	})
}

// With much input, only the history leads to the right control.
func TestHistoryNamesTheSuspects(t *testing.T) {
	t.Parallel()
	const powers = "a 1,a 2,a 4,a 8,a 16,a 32,a 64,a 128,a 256,a 512"
	events := func(list ...Event) change { return func(h *History) { h.Events = list } }
	fetched := func(from, to int64) Event { return Event{Kind: Fetched, Topic: "in", Offset: from, End: to} }
	commit := func(offset int64) Event { return Event{Kind: Committed, Topic: "in", Offset: offset} }
	note := Event{Kind: Noted}
	began := Event{Kind: Began, Topic: "in", Offset: 3}
	tryExperiments(t, map[string]experimentRow{
		"the last commit": {
			program: sums, input: powers, handled: "012345689", run: all(had(FailsHandler), events(fetched(0, 10), commit(7), note)),
			want: "lost; skipped-on-error 1 [a 128]...", controls: 3,
		},
		"a new fetch": {
			program: sums, input: powers, handled: "01234567789", run: all(had(Rebalances), events(fetched(0, 10), note, fetched(7, 10))),
			want: "duplicated; applied-twice 1 [a 128]...", controls: 2,
		},
		"of its own partition": {
			program: sums, input: powers, handled: "012345689", want: "lost; early-commit 1 [a 128]...", controls: 1,
			run: all(events(fetched(0, 10), Event{Kind: Began, Topic: "in", Partition: 1, Offset: 3}), resumed(8)),
		},
		"a retry of input that came later": {
			program: sums, input: powers, handled: "00123456789", run: all(had(FailsHandler), events(note, fetched(0, 10))), want: "duplicated...", controls: 1,
		},
		"no repeat without a new fetch": {program: sums, input: powers, handled: "00123456789", run: all(events(fetched(0, 10), note), resumed(8)), want: "unclear..."},
		"a record that names the row": {
			program: sums, input: "x p,y 5,y 6,z q", handled: "023", run: resumed(1), want: "lost; early-commit 1 [y 5]...", controls: 2,
		},
		"a loss without a new fetch": {program: sums, input: powers, handled: "123456789", run: all(events(fetched(0, 10), note), resumed(8)), want: "lost..."},
		"no repeat of what came only after a start": {
			program: sums, input: powers, handled: "01233456789", run: events(fetched(0, 3), began, fetched(3, 10)), want: "unclear...",
		},
		"nor if the accident follows that start": {
			program: sums, input: powers, handled: "01233456789", run: events(fetched(0, 3), began, note, fetched(3, 10)), want: "unclear...",
		},
		"only the first note counts": {
			program: sums, input: powers, handled: "00123456789", run: all(had(FailsHandler), events(note, fetched(0, 10), commit(9), note)), want: "duplicated...",
		},
	})
}

func TestWhenControlsAreNotNeeded(t *testing.T) {
	t.Parallel()
	const orders = "a 10 o-1,b 3 o-2,a 20 o-3,b 7 o-4"
	totals := keeps(func(row, value string) string { return add(row, strings.Fields(value)[0]) })
	bills := each("bills", func(in string, _, _ int) string { return "k:" + in })
	lines := each(Results, func(in string, _, _ int) string { return in })
	hashes := each("out", func(in string, _, _ int) string { return fmt.Sprintf("h%x", in) })
	tryExperiments(t, map[string]experimentRow{
		"markers show the loss": {program: both(bills, totals), input: orders, handled: "01|3", run: resumed(3), want: "lost; early-commit 1 [a 20 o-3]...", controls: none},
		"an accepted loss hides no repeat": {
			program: both(bills, totals), input: orders, handled: "0|2|23", run: all(resumed(2), resumed(2)), acceptsLosses: true, want: "duplicated...",
		},
		"the audit shows it":   {program: sums, input: amounts, handled: "01|345", run: all(resumed(3), audited(acks1)), want: "lost; audited...", controls: none},
		"the program hangs":    {program: sums, input: amounts, handled: "01", run: all(resumed(3), ended(TimedOut), committed(2)), want: "hung...", controls: none},
		"no accident":          {program: sums, input: amounts, handled: "01|345", run: all(resumed(3), missed), want: "not-reached; deviates", controls: none},
		"a record is repeated": {program: bills, input: orders, handled: "01|123", run: resumed(1), want: "redelivered", controls: none},
		"a line is missing":    {program: lines, input: orders, handled: "01|3", run: resumed(3), want: "lost...", controls: none},
		"a hash is missing":    {program: hashes, input: orders, handled: "01|3", run: resumed(3), want: "lost...", controls: none},
	})
}

func TestControlsExplainCalls(t *testing.T) {
	t.Parallel()
	const calls = "a 10,a 3,a 20,a 7"
	afterSecond := all(killed, func(h *History) {
		h.Events = []Event{{Kind: CallAccepted, Call: 1}, {Kind: CallAccepted, Call: 2}, {Kind: Noted}}
	})
	firstRepeated := func(h *History) { h.Calls[0].Attempts = 2 }
	atStart := func(h *History) { h.Accident.AtStart = true }
	thirdRepeated := func(h *History) { h.Calls[2].Attempts = 2 }
	tryExperiments(t, map[string]experimentRow{
		"accepted": {
			program: sums, calls: true, input: calls, handled: "023", run: afterSecond, want: "lost; early-answer marked-as-sent 1 [a 3]...",
		},
		"refused": {program: sums, calls: true, input: calls, handled: "023", run: all(afterSecond, secondRefused), want: "gave-up", controls: 1},
		"refused, while another has a word of the row": {
			program: sums, calls: true, input: "a 10,a 3,a 20,a -10", handled: "023", run: all(afterSecond, secondRefused), want: "gave-up", controls: 1,
		},
		"refused and another": {
			program: sums, calls: true, input: calls, handled: "03", run: all(afterSecond, secondRefused), want: "lost; early-answer marked-as-sent 1 [a 20]...",
		},
		"refused and unexplained":                {program: sums, calls: true, input: calls, run: all(wrote(Results, "a|1"), secondRefused), want: "gave-up"},
		"repeated by explore":                    {program: sums, calls: true, input: calls, handled: "01223", run: all(afterSecond, thirdRepeated), want: "fine", controls: 1},
		"repeated by itself":                     {program: sums, calls: true, input: calls, handled: "01223", run: afterSecond, want: "duplicated..."},
		"the first, until the service is up":     {program: sums, calls: true, input: calls, handled: "00123", run: firstRepeated, want: "unclear..."},
		"the first, in an accident at the start": {program: sums, calls: true, input: calls, handled: "00123", run: all(firstRepeated, atStart), want: "fine"},
		"each note may be an interruption": {
			program: sums, calls: true, input: calls, handled: "01223", run: all(killed, saw(Noted, CallAccepted, Noted)), want: "duplicated...", controls: 4,
		},
	})
}

func TestStateWithoutControlsIsInDoubt(t *testing.T) {
	t.Parallel()
	words := reads("a", "b", "a")
	counter := all(words, out("a:2", "b:1"), wrote("app-changelog", "a:x", "b:y"), compacted("app-changelog"))
	rows := func(lines ...string) change { return wrote(Results, lines...) }
	const tooHigh = `unclear: out has "3" instead of "2" for the key "a"`
	tryAll(t, map[string]trial{
		"other steps":        {program: counter, run: out("a:1", "b:1", "a:2"), want: "fine"},
		"another total":      {program: counter, run: all(out("a:3", "b:1"), killed), want: tooHigh},
		"absent":             {program: counter, run: out("b:1"), want: "lost..."},
		"of longs":           {program: all(counter, out("a:\x00\x00\x00\x00\x00\x00\x00\x02", "b:1")), run: out("a:\x00\x00\x00\x00\x00\x00\x00\x03", "b:1"), want: tooHigh},
		"steps vary":         {program: all(words, out("a:2")), second: out("a:1", "a:2"), run: out("a:3"), want: tooHigh},
		"equal to an id":     {program: all(reads("1", "2", "3"), out("a:2", "b:1"), compacted("out")), run: all(out("a:3", "b:1"), killed), want: tooHigh},
		"events beside them": {program: all(consumer, out("k:a", "k:b"), wrote("last", "k:b"), compacted("last")), run: out("k:b"), want: "lost..."},
		"a number in a row is no marker": {
			program: all(reads("id 1 qty 5", "id 2 qty 7"), rows("id 1 qty 5", "id 2 qty 7")), run: rows("id 1 qty 10", "id 2 qty 7"), want: "unclear...",
		},
		"nor is one that equals a total": {program: all(reads("a 1", "a 2", "b 3", "b 4"), rows("a 3", "b 7")), run: rows("a 5", "b 7"), want: "unclear..."},
		"consecutive totals":             {program: all(consumer, rows("a|1", "b|2", "c|3")), run: rows("a|1", "b|2", "c|6"), want: "unclear..."},
		"totals in the first column":     {program: all(consumer, rows("1|a", "2|b", "7|c")), run: rows("1|a", "2|b", "14|c"), want: "unclear..."},
		"flags in the first column":      {program: all(reads("a", "b"), rows("0|a", "1|b")), run: rows("0|a", "0|b"), want: "unclear..."},
		"rows of a bad record":           {program: all(words, rows("a|2", "b|1")), run: all(rows("a|2", "b|1", "?|1"), had(AddsBadInput)), want: "fine"},
		"an older word is back": {
			program: all(reads("x new", "x paid"), rows("x|paid")), run: all(rows("x|new"), killed), want: "lost; early-commit 1 [x|paid]",
		},
		"padding": {program: all(words, rows("a  2", "b  1")), run: rows("a   2", "b   1"), want: "fine"},
		"serial ids in another order": {
			program: all(words, rows("1|a|2", "2|b|1")), second: rows("1|b|1", "2|a|2"), run: rows("1|a|3", "2|b|1"), want: `unclear: --results has "1|a|3"...`,
		},
		"a total under a random id": {
			program: all(words, rows("id|"+id(1), "a|2")), second: rows("id|"+id(2), "a|2"), run: rows("id|"+id(3), "a|3"), want: "unclear...",
		},
		"null under a random id": {
			program: all(words, rows("a|x1", "b|x2")), second: rows("a|x3", "b|x4"), run: rows("a|None", "b|x5"), want: "unclear...",
		},
	})
}

func TestDoubtAboutRowsNamesTheColumn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]trial{
		"a row with a marker": {program: all(reads("o-1"), wrote(Results, "o-1|sent")), run: wrote(Results, "o-1|new")},
		"a running total":     {program: all(reads("x", "x"), out("a:sum 1", "a:sum 2")), run: out("a:sum 1", "a:sum 3")},
	} {
		if doubts := c.verdict().Doubts; len(doubts) == 0 || doubts[0].Column != "column 2" {
			t.Errorf("%s: got %+v", name, doubts)
		}
	}
}

func TestSummaryClaimsWhatAControlHasConfirmed(t *testing.T) {
	t.Parallel()
	onlyKeys := keeps(func(_, _ string) string { return "seen" })
	firstWins := keeps(func(row, value string) string { return strings.Fields(row + " " + value)[0] })
	for name, c := range map[string]struct {
		program  stateful
		missing  bool
		withheld string
	}{
		"updates":       {upserts, true, "in/0, offset 3"},
		"inserts":       {firstWins, true, "in/0, offset 0"},
		"shows nothing": {onlyKeys, false, ""},
	} {
		input := strings.Split(statuses, ",")
		normal := Learn(history(fed(input...), c.program(input)))
		got := normal.Confirm(Results, normal.CheckSensitivity(Results), controlsOf(c.program, input, map[string]bool{}))
		if got.Missing != c.missing || got.Withheld != c.withheld {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestOnlyStateGetsControlRuns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		output change
		want   bool
	}{
		"a line for each record":  {wrote(Results, "bill a", "bill b"), false},
		"a total beside them":     {wrote(Results, "bill a", "bill b", "total 2"), true},
		"a record without a line": {wrote(Results, "bill a"), true},
		"events of one key":       {out("k:a", "k:b"), false},
		"hashes":                  {out("x", "y"), false},
		"totals of one key":       {out("k:1", "k:2"), true},
	} {
		normal, asked := Learn(history(fed("a", "b"), c.output)), false
		normal.Confirm(normal.Compared(Rules{})[0], Sensitivity{}, func(Change) *Control {
			asked = true
			return nil
		})
		if asked != c.want {
			t.Errorf("%s: got %v", name, asked)
		}
	}
}

func TestRowThatAwaitsItsDeletionIsNotComplete(t *testing.T) {
	t.Parallel()
	program := all(reads("a new", "b new", "b deleted"), wrote(Results, "a"))
	run := history(program, wrote(Results, "a", "b"))
	if Learn(history(program)).Complete(&run, Rules{}) {
		t.Error("the run is complete")
	}
}

func TestRowsThatDifferWithoutFaults(t *testing.T) {
	t.Parallel()
	input := fed("j-1 started", "j-1 done", "j-2 started", "j-2 paused", "j-2 done")
	for name, c := range map[string]struct {
		second []string
		want   string
	}{
		"only times":         {[]string{"j-1|done|x1|09:00", "j-2|started|x2|09:01"}, ""},
		"a random id":        {[]string{"j-1|done|x3|09:00", "j-2|started|x4|09:01"}, "Not compared: column 3 of --results"},
		"the last one wins":  {[]string{"j-1|started|x1|09:00", "j-2|started|x2|09:01"}, `lost; unordered 1 []has "j-1|started|x1|09:00" instead of "j-1|done|x1|08:00"`},
		"in both rows":       {[]string{"j-1|started|x1|09:00", "j-2|done|x2|09:01"}, "lost; unordered"},
		"from another row's": {[]string{"j-1|paused|x1|09:00", "j-2|started|x2|09:01"}, "Not compared: column 2 of --results"},
		"after a random id":  {[]string{"j-1|done|x3|09:00", "j-2|done|x2|09:01"}, "lost; unordered"},
		"not from its input": {[]string{"j-1|failed|x1|09:00", "j-2|started|x2|09:01"}, "Not compared: column 2 of --results"},
	} {
		first, second := history(input, wrote(Results, "j-1|done|x1|08:00", "j-2|started|x2|08:01")), history(input, wrote(Results, c.second...))
		v, notes := Learn(first, second).JudgeVariation(Rules{FailOn: []audit.Kind{audit.Lost}}, second)
		if got := summary(v) + strings.Join(notes, ""); !strings.HasPrefix(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
		// The user's check decides, a test has its own, and a user may accept losses.
		for _, rules := range []Rules{{FailOn: []audit.Kind{audit.Lost}, Checked: true}, {FailOn: []audit.Kind{audit.Lost}, Test: true}, {}} {
			if v, _ := Learn(first, second).JudgeVariation(rules, second); v.Fails() {
				t.Errorf("%s: it fails with %+v", name, rules)
			}
		}
	}
}

func TestWordsThatSwapPlacesAreNoLoss(t *testing.T) {
	t.Parallel()
	input := fed("cart2 plum", "cart2 grape")
	first, second := history(input, wrote(Results, "cart2|plum|grape")), history(input, wrote(Results, "cart2|grape|plum"))
	if v, _ := Learn(first, second).JudgeVariation(Rules{FailOn: []audit.Kind{audit.Lost}}, second); v.Fails() {
		t.Errorf("got %s", summary(v))
	}
}

func TestRowsThatAreThereFromTheStartAreCompared(t *testing.T) {
	t.Parallel()
	stock := all(consumer, wrote(Results, "stock|65"), marked(Results, func(o *Output) { o.Early = 1 }))
	if compared := Learn(history(stock)).Compared(Rules{}); !slices.Contains(compared, Results) {
		t.Errorf("only %v are compared", compared)
	}
}

func TestOwnOutputThatRestoresStateIsNoInput(t *testing.T) {
	t.Parallel()
	restores := func(totals ...string) change {
		return func(h *History) {
			h.Sources["totals"] = Source{Records: list(totals...)}
			h.Input.Records += len(totals)
			h.Input.Uncommitted += len(totals)
		}
	}
	normal := Learn(history(consumer, restores("k:1", "k:2")))
	if run := history(consumer, restores("k:1", "k:2", "k:3")); normal.LeavesInput(&run) {
		t.Error("a further total counts as input that is left")
	}
	if run := history(consumer, committed(2), restores("k:1")); !normal.LeavesInput(&run) {
		t.Error("a missing total hides input that is left")
	}
}
