package judge

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// Each row in this file needs one rule that only some programs meet. Without the rule, the row gets another verdict.

func isRead(name string) change { return marked(name, func(o *Output) { o.Read = true }) }

// foundByAudit adds a finding of the audit about one record of the output.
func foundByAudit(kind audit.Kind) change {
	return audited(audit.Finding{Kind: kind, Topic: "out", Count: 1})
}

func TestExceptionsToPromises(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	ownOffsets := all(consumer, committed(0))
	hashed := all(reads("x", "y", "z"), job)
	unmarked, unknown := out("x", "x", "y"), out("x", "x", "y", "new")
	total := all(reads("a", "a"), out("a:2"), compacted("out"))
	restores := func(h *History) { h.Sources = map[string]Source{"state": {Records: list("s")}} }
	objects := func(h *History) { h.Objection = "no" }
	cities := func(h *History) { h.Sources["cities"] = Source{Records: list("oslo"), Foreign: true, Lookup: true} }
	// This program joins its input with a second topic, and has passed an offset there.
	payments := func(passed int64) change {
		return func(h *History) {
			h.Sources["payments"] = Source{Records: list("p"), Foreign: true, Passed: map[int32]int64{0: passed}}
			h.Input.Uncommitted = int(1 - passed)
		}
	}
	tryAll(t, map[string]trial{
		"awaits the other side of a join":  {program: all(consumer, payments(1)), run: all(lacksB, killed, payments(0)), want: "unfinished"},
		"has both sides of a join":         {program: all(consumer, payments(1)), run: all(lacksB, killed), want: "lost..."},
		"a job reports its failure":        {program: consumer, run: all(lacksB, ended(Failed)), want: "gave-up"},
		"fails before its position":        {program: ownOffsets, run: all(lacksB, restarted, ended(Failed)), want: "gave-up"},
		"a share group has no positions":   {program: all(ownOffsets, asked("ShareGroupHeartbeat")), run: lacksB, want: "lost..."},
		"an exit with 0 needs no position": {program: ownOffsets, run: all(lacksB, ended(Succeeded)), want: "lost..."},
		"untraced/exit excuses no commit":  {program: hashed, run: all(lacksB, restarted, ended(Failed)), want: "lost..."},
		"untraced/a job fails":             {program: hashed, run: all(lacksB, ended(Failed)), want: "gave-up"},
		"untraced/own offsets fail":        {program: all(hashed, committed(0)), run: all(lacksB, restarted, ended(Failed)), want: "gave-up"},
		"untraced/own offsets go on":       {program: all(hashed, committed(0)), run: all(lacksB, readOn(3)), want: "lost..."},
		"untraced/own offsets stop":        {program: all(hashed, committed(0)), run: all(lacksB, readOn(1)), want: "unclear..."},
		"a failed job promises nothing":    {program: job, run: all(lacksB, restarted, ended(Failed)), want: "gave-up"},
		"a test judges its dead letters": {
			program: consumer, run: all(lacksB, wrote("dead", "unreadable")), rules: Rules{Test: true}, want: "gave-up",
		},
		"a changelog has no dead letters":    {program: consumer, run: all(lacksB, killed, wrote("app-changelog", "b")), want: "lost..."},
		"results are no dead letters":        {program: consumer, run: all(lacksB, killed, wrote(Results, "b")), want: "lost..."},
		"a hang follows from a loss":         {program: job, run: all(foundByAudit(audit.Lost), ended(TimedOut)), want: "lost; audited 1 []"},
		"only its own topic is behind":       {program: all(consumer, payments(1)), run: all(out("b"), committed(2)), want: "lost..."},
		"a service with calls is no job":     {program: all(serves("", ""), consumer), run: all(lacksB, ended(Failed)), want: "lost..."},
		"and reading on promises nothing":    {program: all(serves("", ""), ownOffsets), run: all(lacksB, readOn(3)), want: "unclear..."},
		"nor does it for one that commits":   {program: all(consumer, committed(1)), run: all(lacksB, readOn(3)), want: "unclear..."},
		"untraced/own offsets at a restart":  {program: all(hashed, committed(0)), run: all(lacksB, killed, committed(3)), want: "lost..."},
		"untraced/a lookup is never passed":  {program: all(hashed, committed(0), cities), run: all(lacksB, readOn(3)), want: "lost..."},
		"a job writes an unknown record":     {program: unmarked, run: unknown, want: "unclear..."},
		"it may if it starts over":           {program: unmarked, run: all(unknown, killed), want: "fine"},
		"and a service if a call has failed": {program: serves("x", "x", "y"), run: all(unknown, secondRefused), want: "gave-up"},
		"input is left, but no output lacks": {program: consumer, run: committed(2), want: "fine"},
		"a check objects after a restart":    {program: consumer, run: all(objects, killed), want: "check; objected-after-restart 0 []"},
		"a test fails with input left":       {program: consumer, run: all(objects, committed(2), ended(Failed)), want: "check; objected 0 []"},
		"an accepted loss raises no doubt":   {program: hashed, run: out("a", "new", "c"), acceptsLosses: true, want: "fine"},
		"unless it is in a total":            {program: total, run: out("a:3"), acceptsLosses: true, want: "unclear..."},
		"an unknown record with input left":  {program: hashed, run: all(out("a", "b", "c", "new"), committed(2)), want: "unfinished"},
		"its own topic is no input":          {program: all(job, ended(Stopped), restores), run: lacksB, want: "lost..."},
		"own offsets await no join":          {program: all(consumer, payments(1), committed(0)), run: all(lacksB, killed, payments(0), committed(2)), want: "lost..."},
		"input that is gone is not promised": {program: consumer, run: all(reads("a", "c"), lacksB), want: `unclear: out lacks "b"...`},
	})
}

func TestExceptionsToRepeats(t *testing.T) {
	t.Parallel()
	twice := out("a", "a", "b", "c")
	exactlyOnce := all(consumer, asked("TxnOffsetCommit"))
	newGroup := func(h *History) { h.Groups++ }
	random := all(reads("x", "y", "z"), out("r1", "r2", "r3"))
	resentByPlain := audited(audit.Finding{Kind: audit.Duplicated, Topic: "out", Count: 1, Producer: &audit.Producer{}})
	resent := foundByAudit(audit.Duplicated)
	resentByIdempotent := audited(audit.Finding{Kind: audit.Duplicated, Topic: "out", Count: 1, Producer: &audit.Producer{Idempotent: true}})
	tryAll(t, map[string]trial{
		"fetched once":                {program: consumer, run: all(out("a", "b", "b", "c"), saw(Fetched)), want: "duplicated; sent-again 1 [b]"},
		"fetched again":               {program: consumer, run: all(out("a", "b", "b", "c"), saw(Fetched, Fetched)), want: "redelivered"},
		"nothing explains it":         {program: consumer, run: twice, want: "duplicated; sent-again 1 [a]"},
		"has joined again":            {program: consumer, run: all(twice, asked("OffsetFetch")), want: "redelivered"},
		"in a share group":            {program: all(consumer, asked("ShareGroupHeartbeat")), run: twice, want: "redelivered"},
		"has restarted":               {program: consumer, run: all(twice, restarted), want: "redelivered"},
		"the audit saw a delivery":    {program: consumer, run: all(twice, foundByAudit(audit.Redelivered)), want: "redelivered"},
		"a job has failed":            {program: job, run: all(twice, ended(Failed)), want: "gave-up"},
		"a job hangs":                 {program: job, run: all(twice, ended(TimedOut)), want: "hung; stuck 0 []"},
		"after a bad record":          {program: exactlyOnce, run: all(twice, had(AddsBadInput)), want: "redelivered"},
		"outside a transaction":       {program: all(exactlyOnce, wrote(Results, "a")), run: all(wrote(Results, "a", "a"), killed), want: "duplicated; stored-twice 1 [a]"},
		"resent, and reported once":   {program: job, run: all(twice, resent), want: "duplicated; audited 1 []"},
		"resent after a restart":      {program: consumer, run: all(twice, resent, restarted), want: "redelivered"},
		"resent after a rebalance":    {program: consumer, run: all(twice, resent, had(Rebalances)), want: "redelivered"},
		"resent after a join":         {program: consumer, run: all(twice, resent, asked("OffsetFetch")), want: "duplicated; audited 1 []"},
		"idempotent after a join":     {program: consumer, run: all(twice, resentByIdempotent, asked("OffsetFetch")), want: "redelivered"},
		"not idempotent after a join": {program: consumer, run: all(twice, resentByPlain, asked("OffsetFetch")), want: "duplicated; audited 1 []"},
		"idempotent without a join":   {program: consumer, run: all(twice, resentByIdempotent), want: "duplicated; audited 1 []"},
		"a failed service repeats":    {program: endpoint, run: all(twice, ended(Failed)), want: "duplicated; sent-again 1 [a]"},
		"a job has nothing to commit": {program: job, run: all(twice, deployed), want: "redelivered"},
		"transactions in a new group": {program: exactlyOnce, run: all(twice, killed, newGroup), want: "duplicated; new-group 1 [a]"},
		"new group, same instance":    {program: exactlyOnce, run: all(twice, newGroup), want: "duplicated; wrong-offset 1 [a]"},
		"transactions, own offsets":   {program: all(consumer, committed(0), asked("EndTxn")), run: all(twice, killed), want: "redelivered"},
		"transactions, off by one":    {program: all(consumer, committed(2), asked("EndTxn")), run: all(twice, killed), want: "redelivered"},
		"results beside transactions": {
			program: all(exactlyOnce, asked("EndTxn"), wrote(Results, "a")), run: all(wrote(Results, "a", "a"), killed), want: "redelivered",
			rules: Rules{Accepted: []string{"redelivered"}},
		},
		"a start is no second fetch": {program: consumer, run: all(out("a", "b", "b", "c"), saw(Began, Fetched)), want: "duplicated; sent-again 1 [b]"},
		"nor is the fetch of a retry": {
			program: consumer, want: "duplicated; sent-again 1 [b]",
			run: all(out("a", "b", "b", "c"), retried("retry", "b"), saw(Fetched), then(step(Fetched, "retry", 0, 0))),
		},
		"a second fetch explains each output": {
			program: all(consumer, wrote("totals", "x", "y", "z")), want: "redelivered",
			run: all(out("a", "b", "b", "c"), wrote("totals", "x", "y", "y", "z"), saw(Fetched, Fetched)),
		},
		"counted/without input": {program: out("r1"), second: out("s1"), run: all(out("t1", "t2"), had(RefusesWrite)), want: "redelivered"},
		"counted/with input left": {
			program: random, second: out("s1", "s2", "s3"), run: all(out("t1", "t2", "t3", "t4"), killed, committed(2)), want: "redelivered",
		},
		"counted/by two instances": {
			program: random, second: out("s1", "s2", "s3"), run: all(out("t1", "t2", "t3"), shared("t3")), want: "fine", omits: "two instances",
		},
		"two instances write a row that is replaced later": {
			program: all(consumer, out("x:a", "y:b"), compacted("out")), run: all(out("x:a", "y:a", "y:b"), shared("x:a", "y:a")), want: "fine",
		},
		"no commit is not off by one": {
			program: all(reads("a"), out("a"), committed(0)), run: all(out("a", "a"), deployed), want: "redelivered-after-stop; no-commit-on-stop 1 [a]",
		},
		"a further summary is no redelivery": {
			program: all(consumer, out("a", "b", "c", "end")), run: out("a", "b", "c", "end", "end"), rules: Rules{Checked: true}, want: "fine",
		},
	})
}

func TestOneInstanceLeavesNothingUnjudged(t *testing.T) {
	t.Parallel()
	onlyCounted := trial{program: out("r1", "r2"), second: out("s1", "s2"), run: out("t1", "t2")}
	if unjudged := onlyCounted.verdict().Unjudged; len(unjudged) > 0 {
		t.Errorf("%q are not judged", unjudged)
	}
}

func TestExpectedTopics(t *testing.T) {
	t.Parallel()
	expected := Rules{Expected: []string{"out"}}
	tooFew := all(out("a", "c"), foundByAudit(audit.Missing))
	tooMany := all(out("a", "a", "b", "c"), foundByAudit(audit.Extra))
	secondRepeated := func(h *History) { h.Calls[1].Attempts = 2 }
	firstRepeated := func(h *History) { h.Calls[0].Attempts = 2 }
	atStart := func(h *History) { h.Accident.AtStart = true }
	rested := all(ended(Stopped), func(h *History) { h.Rested = true })
	abandoned := foundByAudit(audit.Abandoned)
	tryAll(t, map[string]trial{
		"too few":                              {program: job, run: tooFew, rules: expected, want: "lost; never-stored 1 []"},
		"ignored":                              {program: job, run: tooFew, rules: Rules{Ignored: []string{"out"}}, want: "fine"},
		"after a reported failure":             {program: job, run: all(tooFew, ended(Failed)), rules: expected, want: "gave-up"},
		"never written without faults":         {program: wrote("other", "a"), run: foundByAudit(audit.Missing), rules: expected, want: "lost; never-stored 1 []"},
		"after a refused call":                 {program: endpoint, run: all(tooFew, secondRefused), rules: expected, want: "gave-up"},
		"the audit knows the cause":            {program: job, run: all(tooFew, audited(acks1)), rules: expected, want: "lost; audited 1 [c]"},
		"a marker names the record":            {program: consumer, run: all(tooFew, killed), rules: expected, want: "lost; early-commit 1 [b]"},
		"other records are allowed":            {program: job, run: out("x", "y", "z"), rules: expected, want: "fine"},
		"only the audit counts them":           {program: consumer, run: out("a", "a", "b", "c"), rules: expected, want: "fine"},
		"too many":                             {program: job, run: tooMany, rules: expected, want: "duplicated; sent-again 1 []"},
		"after a repeated call":                {program: endpoint, run: all(tooMany, secondRepeated), rules: expected, want: "fine"},
		"from an endless sender":               {program: all(job, ended(Stopped)), run: tooMany, rules: expected, want: "fine"},
		"a failed send is made up":             {program: job, run: abandoned, want: "fine"},
		"and where no count shows":             {program: job, second: out("a"), run: abandoned, want: "lost; never-stored 1 []"},
		"unless the sender restarts":           {program: job, second: out("a"), run: all(abandoned, killed), want: "fine"},
		"a dead letter may be the missing one": {program: job, run: all(tooFew, wrote("dead", "?")), rules: expected, want: "unclear: dead has records..."},
		"a loss elsewhere hides none": {
			program: all(consumer, out("x", "y"), wrote("copy", "a", "b", "c")), run: all(out("x"), foundByAudit(audit.Missing), wrote("copy", "a", "c"), killed), rules: expected,
			want: "lost; early-commit 1 [b]; early-commit taken-for-done 1 []",
		},
		"nor does a repeat": {
			program: job, run: all(tooFew, foundByAudit(audit.Duplicated)), rules: expected, want: "duplicated; audited 1 []; never-stored 1 []",
		},
		"only markers of work are compared": {program: all(consumer, out("a", "b", "x")), run: out("a", "b"), rules: expected, want: "fine"},
		"and no amounts": {
			program: all(reads("1", "2"), out("n 1", "n 2")), run: out("n 1", "other"), rules: expected, want: "fine",
		},
		"an expected heartbeat is judged": {
			program: all(out("up 1"), marked("out", func(o *Output) { o.Unprompted = true })), run: foundByAudit(audit.Missing), rules: expected, want: "lost...",
		},
		"attempts until the service is up":  {program: endpoint, run: all(tooMany, firstRepeated), rules: expected, want: "duplicated; sent-again 1 []"},
		"and with an accident at the start": {program: endpoint, run: all(tooMany, firstRepeated, atStart), rules: expected, want: "fine"},
		"a sender that always repeats":      {program: all(out("a", "a"), rested), run: tooMany, rules: expected, want: "fine"},
		"a failed send/of a job":            {program: job, run: abandoned, rules: expected, want: "fine"},
		"a failed send/of a consumer":       {program: consumer, run: abandoned, rules: expected, want: "fine"},
		"a failed send/in a compared topic": {program: all(job, ended(Stopped)), run: abandoned, want: "fine"},
		"a failed send/is reported once": {
			program: job, second: out("a"), run: abandoned, rules: Rules{FailOn: []audit.Kind{audit.Abandoned}}, want: "lost; never-stored 1 []",
		},
	})
}

func TestFindingsOfTheAudit(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	skipped := foundByAudit(audit.Skipped)
	tails := audited(audit.Finding{Kind: audit.Skipped, Count: 1, Cause: "; the audit knows of no commit by this group"})
	reset := func(h *History) { h.Input.Reset = true }
	ordered := all(reads("a", "b"), out("k:a", "k:b"), wrote("copy", "k:a", "k:b"))
	tryAll(t, map[string]trial{
		"a broken promise counts in an ignored topic": {
			program: job, run: foundByAudit(audit.BrokenPromise), rules: Rules{Ignored: []string{"out"}}, want: string(audit.BrokenPromise) + "; audited 1 []",
		},
		"a reset explains only skips":        {program: consumer, run: all(audited(acks1), reset), want: "lost; audited 1 [c]"},
		"a program without commits may skip": {program: consumer, run: tails, want: "fine"},
		"unless it commits without faults":   {program: all(consumer, asked("OffsetCommit")), run: tails, want: "skipped; audited 1 []"},
		"but missing output is a loss":       {program: all(consumer, asked("OffsetCommit")), run: all(lacksB, tails), want: "lost..."},
		"another group may have committed":   {program: all(consumer, asked("OffsetCommit"), func(h *History) { h.Groups = 2 }), run: tails, want: "fine"},
		"a skip needs no reset":              {program: consumer, run: skipped, want: "skipped; audited 1 []"},
		"a skip explains an accepted loss":   {program: consumer, run: all(lacksB, skipped), acceptsLosses: true, want: "skipped; audited 1 []"},
		"a repeat explains no loss":          {program: job, run: all(lacksB, foundByAudit(audit.Duplicated)), want: "duplicated; audited 1 []; never-stored 1 [b]"},
		"nor does a loss in another topic": {
			program: all(job, wrote("copy", "a", "b")), run: all(lacksB, wrote("copy", "b")), want: "lost; never-stored 1 [a]; never-stored 1 [b]",
		},
		"a skip explains no repeat":    {program: job, run: all(out("a", "a", "b", "c"), skipped), want: "duplicated; audited 1 []; sent-again 1 [a]"},
		"a new order is reported once": {program: ordered, run: all(out("k:b", "k:a"), foundByAudit(audit.Reordered)), want: "reordered; audited 1 []"},
		"once for each topic": {
			program: ordered, run: all(wrote("copy", "k:b", "k:a"), foundByAudit(audit.Reordered)), want: "reordered; audited 1 []; overtaken 1 [a]",
		},
	})
}

func TestFindingKeepsWhatTheAuditKnows(t *testing.T) {
	t.Parallel()
	found := func(kind audit.Kind) change {
		return audited(audit.Finding{Kind: kind, Topic: "out", Cause: "its cause", Remedy: "its remedy", Records: []audit.Record{{Value: "b x5"}}})
	}
	c := trial{program: all(consumer, out("a x1", "b x2")), second: out("a x3", "b x4"), run: found(audit.Lost)}
	if f := c.verdict().Findings[0]; f.Fix != "its remedy" || f.Quotes[0] != `"b"…` {
		t.Errorf("got %+v, want the audit's remedy and the record's marker", f)
	}
	// The audit does not know of restarts and rebalances.
	for name, c := range map[string]struct {
		run  change
		want bool
	}{"a pause": {nil, true}, "a restart": {restarted, false}, "a rebalance": {had(Rebalances), false}} {
		f := trial{program: job, run: all(found(audit.Missing), c.run)}.verdict().Findings[0]
		if strings.HasPrefix(f.Why, "its cause") != c.want {
			t.Errorf("after %s, the cause of missing records is %q", name, f.Why)
		}
	}
	refused := audited(audit.Finding{Kind: audit.Missing, Topic: "out", Cause: "its cause", ClientRefused: true})
	if f := (trial{program: job, run: all(refused, restarted)}).verdict().Findings[0]; f.Why != "its cause" {
		t.Errorf("after a restart, the cause for a refused client is %q", f.Why)
	}
}

func TestExceptionsToCalls(t *testing.T) {
	t.Parallel()
	firstRepeated := func(h *History) { h.Calls[0].Attempts = 3 }
	// The first call is accepted before the accident begins.
	acceptedAfter := func(stored ...string) change {
		return func(h *History) {
			h.Events = []Event{{Kind: Stored, Topic: "out", Records: list(stored...)}, {Kind: CallAccepted, Call: 1}, {Kind: Noted}}
		}
	}
	twice := all(out("a", "a", "b", "c"), firstRepeated)
	firstCausesNothing := func(h *History) {
		h.Calls[1].Caused["out"] = h.Outputs["out"].Records.Replace(2)
		h.Calls[0].Caused = nil
	}
	bAfterThird := func(h *History) {
		h.Calls[2].Caused["out"] = h.Outputs["out"].Records.Replace(0)
		h.Calls[1].Caused = nil
	}
	tryAll(t, map[string]trial{
		"attempts before the start excuse nothing": {program: endpoint, run: all(twice, acceptedAfter("a")), want: "duplicated; sent-again 1 [a]"},
		"attempts that have stored records do":     {program: endpoint, run: all(twice, acceptedAfter("a", "a")), want: "fine"},
		"and so do those during the accident":      {program: endpoint, run: all(twice, saw(Noted)), want: "fine"},
		"though the call is accepted later":        {program: endpoint, run: all(twice, saw(Noted), then(Event{Kind: CallAccepted, Call: 1})), want: "fine"},
		"nothing shows when results were stored":   {program: all(endpoint, wrote(Results, "done")), run: all(twice, acceptedAfter("a")), want: "fine"},

		// If records lag behind their calls, an earlier call that has failed may be the cause of a missing one.
		"the first call has no record yet": {program: all(endpoint, firstCausesNothing), run: all(out("a", "b"), secondRefused), want: "gave-up"},
		"a record comes after all calls":   {program: all(endpoint, out("a", "b", "c", "d")), run: all(out("a", "b", "d"), secondRefused), want: "gave-up"},
		"one record comes a call late":     {program: all(endpoint, bAfterThird), run: all(out("a", "c"), secondRefused), want: "gave-up"},
	})
}

func TestExceptionsToMarkers(t *testing.T) {
	t.Parallel()
	orders := reads("o-1", "o-2", "o-3")
	tryAll(t, map[string]trial{
		// The letters look like strings of Avro. As markers, they would make other random bytes look like a loss.
		"short words in binary data": {
			program: out("\xf1\x02q", "\xf2\x02r"), second: out("\xf3\x02q", "\xf4\x02r"), run: out("\xf5\x02q", "\xf6\x02s"), want: "fine",
		},
		"a record that names its item twice": {
			program: all(orders, out("[o-1 /o-1, o-2 /o-2]", "[o-3 /o-3]")), run: out("[o-1 /o-1]", "[o-2 /o-2, o-3 /o-3]"), want: "fine",
		},
		"a batch with an item's id as its key": {
			program: all(reads("a", "b", "c"), out("[a]", "[b]", "[c]")), run: out("a:[a, b]", "[c]"), want: "fine",
		},
		"a job's numbered records": {
			program: out("order 1 try 1", "order 2 try 1"), run: all(out("order 1 try 2", "order 2 try 1")), want: "fine",
		},
		"a job's times are no markers": {
			program: out("o-1 2026-05-04", "o-2 2026-05-05"), run: out("o-1 2026-05-06", "o-2 2026-05-07"), want: "fine",
		},
		"times are no shapes": {program: all(reads("x", "y"), out("a 12:00", "b 12:00")), run: out("a 12:01", "b 12:01"), want: "fine"},
		"binary values without words": {
			program: all(reads("x", "y"), out("\x01\x02", "\x01\x03")), run: all(out("\x01\x02", "\x01\x02"), killed), want: "lost...",
		},
		"a labeled number beside a marker that stays": {
			program: all(reads("id 1 qty 5", "id 2 qty 7"), out("id 1", "qty 5", "id 2", "qty 7")), run: all(out("id 1", "id 2", "qty 7"), killed), want: "lost...",
		},
		"a fan-out with times and serial ids": {
			program: all(orders, out("bill o-1 n 11 12:00", "mail o-1 n 12 12:01")), run: out("bill o-1 n 13 12:02", "mail o-1 n 14 12:03"), want: "fine",
		},
		"a log that names all items is no summary": {
			program: all(consumer, out("to a now", "to b now", "to c now")), run: all(out("to a now", "to c"), killed), want: "lost...",
		},
		"keys tell records apart beside a fan-out": {
			program: all(orders, out("bill o-1", "mail o-1", "x:done", "y:done")),
			run:     all(out("bill o-1", "mail o-1", "x:done", "x:done"), killed), want: "lost...",
		},
		"a dead letter excuses a part of a fan-out": {
			program: all(orders, out("bill o-1", "mail o-1")), run: all(out("bill o-1"), wrote("dead", "o-1")), want: "gave-up",
		},
		"a random id before the series of a job": {
			program: out("x7 o-1", "y3 o-2"), second: out("y3 o-1", "x7 o-2"), run: out("y3 o-1", "y3 o-2"), want: "fine",
		},
		"details beside the own markers of calls": {
			program: serves("a host 4", "b host 9", "c host 9"), run: out("a host 4", "b host 4", "c host 4"), want: "fine",
		},
		"details beside the markers of all work": {
			program: all(orders, out("o-1 host 4", "o-2 host 9", "o-3 host 9")), run: out("o-1 host 4", "o-2 host 4", "o-3 host 4"), want: "fine",
		},
		"an unknown record beside all the work": {program: all(orders, out("o-1", "o-2", "o-3")), run: out("o-1", "o-2", "o-3", "retrying"), want: "fine"},
		"a failed call does not overtake":       {program: serves("k:a", "k:b", "k:c"), run: all(out("k:a", "k:c", "k:b"), secondRefused), want: "gave-up"},
	})
}

func TestLimitsOfMarkers(t *testing.T) {
	t.Parallel()
	orders := reads("o-1", "o-2", "o-3")
	tryAll(t, map[string]trial{
		"a job's dates are no markers":     {program: out("2026-05-04 x", "2026-05-05 x"), run: out("2026-05-06 x", "2026-05-07 x"), want: "fine"},
		"a job's word after a date is one": {program: out("2026-05-04 o-1", "2026-05-04 o-2"), second: out("o-1,o-2"), run: out("o-1"), want: "lost..."},
		"a record may name its item twice": {program: all(orders, out("o-1", "o-2", "o-3")), run: out("o-1 again o-1", "o-2", "o-3"), want: "fine"},
		"so may a batch, if an earlier one did": {
			program: all(orders, out("[o-1 /o-1]", "[o-2]", "[o-3]")), run: out("[o-1 /o-1, o-2]", "[o-3]"), want: "fine",
		},
		"an unknown record beside a filter's": {program: all(orders, out("o-1")), run: out("o-1", "retrying"), want: "fine"},
		"an unknown line beside all the work": {program: all(orders, wrote(Results, "o-1", "o-2", "o-3")), run: wrote(Results, "o-1", "o-2", "o-3", "end"), want: "fine"},
		"an unknown line of a job":            {program: wrote(Results, "x", "x"), run: wrote(Results, "x", "x", "end"), want: "unclear..."},
		"a row whose only marker is a number": {
			program: all(reads("id 1", "id 2"), wrote(Results, "id 1", "id 2")), run: all(wrote(Results, "id 1"), killed), want: "lost...",
		},
		"a dead letter copies a job's record": {program: job, run: all(out("a", "c"), wrote("dead", "b")), want: "gave-up"},
		"different shapes, and then the first again": {
			program: all(reads("w", "x", "y", "z"), out("a", "b", "a")), run: all(out("a", "a"), killed), want: "lost...",
		},
		"a summary names other items":         {program: all(orders, out("o-1", "o-2")), run: out("o-1", "o-3"), want: `unclear: out has "o-3" instead of "o-2"`},
		"unless it names none without faults": {program: all(reads("x", "y"), out("a r1", "b r2")), second: out("a r3", "b r4"), run: out("a y"), want: "lost..."},
		"or there was a bad record":           {program: all(orders, out("o-1", "o-2")), run: all(out("o-1", "o-3"), had(AddsBadInput)), want: "lost..."},
		"a short marker in a sentence": {
			program: all(consumer, out("for a now", "for b now", "for c now")), run: all(out("for a now", "for c now"), killed), want: "lost; early-commit 1 [for b now]",
		},
		"a fan-out of all work": {
			program: all(reads("o-1", "o-2"), out("bill o-1", "mail o-1", "o-2")), run: out("bill o-1", "bill o-1", "o-2"), want: `unclear: out lacks "mail o-1"`,
		},
		"a table has no serial ids": {program: all(reads("o-1", "o-2"), out("x:1 o-1", "y:2 o-2"), compacted("out")), run: out("x:5 o-1", "y:2 o-2"), want: "unclear..."},
		"an item keeps a marker beside its rarer one": {
			program: all(reads("o-1 lamp", "o-2"), out("bill o-1 lamp", "mail o-1", "o-2")), run: all(out("bill o-1 lamp", "o-2"), killed), want: "lost...",
		},
		"rows beside lines whose number varies": {
			program: all(orders, wrote(Results, "o-1|sent")), second: wrote(Results, "o-1|sent", "up"), run: wrote(Results, "o-1|new"), want: "unclear...",
		},
		"a fan-out beside free text": {
			program: all(orders, out("bill o-1", "mail o-1", "x")), second: out("bill o-1", "mail o-1", "some more words"), run: out("bill o-1", "bill o-1", "x"), want: "unclear...",
		},
	})
}

func TestOutputsThatAreNotCompared(t *testing.T) {
	t.Parallel()
	early := func(name string, n int) change { return marked(name, func(o *Output) { o.Early = n }) }
	side := wrote("side", "k:one", "k:two")
	cases := map[string]struct {
		program, second change
		want            Sort
	}{
		"ordinary":              {program: side, want: Events},
		"trimmed":               {program: all(side, marked("side", func(o *Output) { o.Trimmed = true })), want: Varying},
		"endless":               {program: all(side, func(h *History) { h.Endless = true }), want: Varying},
		"before the work":       {program: all(side, early("side", 2)), want: State},
		"partly before":         {program: all(side, early("side", 1)), want: Events},
		"compacted":             {program: all(side, compacted("side")), want: Table},
		"compacted and read":    {program: all(side, compacted("side"), isRead("side")), want: State},
		"compacted and early":   {program: all(side, compacted("side"), early("side", 1)), want: State},
		"varying heartbeats":    {program: wrote("side", "up 1", "up 2"), second: wrote("side", "up 3"), want: Noise},
		"varying other records": {program: wrote("side", "up", "down"), second: wrote("side", "left"), want: Varying},
	}
	for _, topic := range []string{
		"app-changelog", "app-repartition", "changelog__app", "repartition__app", "east.checkpoints.internal", "mm2-offsets.east.internal",
	} {
		provided := marked(topic, func(o *Output) { o.Provided = true })
		for i, c := range []struct {
			evidence change
			want     Sort
		}{{nil, Events}, {isRead(topic), State}, {compacted(topic), State}, {all(compacted(topic), provided), Events}} {
			if got := Learn(history(consumer, wrote(topic, "a", "b", "c"), c.evidence)).Sorts[topic]; got != c.want {
				t.Errorf("case %d: %s is compared as %s, want %s", i, topic, got, c.want)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		c := cases[name]
		if got := Learn(history(consumer, c.program), history(consumer, c.program, c.second)).Sorts["side"]; got != c.want {
			t.Errorf("%s is compared as %s, want %s", name, got, c.want)
		}
	}
}

func TestCauseNamesNoAcksOnce(t *testing.T) {
	t.Parallel()
	for _, cause := range []string{"a broker crashed", "a producer with acks=0 is not told about that"} {
		finding := `{"kind": "lost", "producer": {"acks": 0}, "cause": "` + cause + `"}`
		saved, err := ReadSaved(strings.NewReader(`{"format": 2, "without_faults": [{}], "run": {"audit": {"findings": [` + finding + `]}}}`))
		if err != nil {
			t.Fatal(err)
		}
		j := judge{rules: Rules{Test: true}}
		if f := j.audited(saved.Run.Audit.Findings[0]); strings.Count(f.Why, "acks=0") != 1 {
			t.Errorf("the cause is %q", f.Why)
		}
	}
}
