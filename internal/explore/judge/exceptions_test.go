package judge

import (
	"maps"
	"slices"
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
		"a changelog has no dead letters": {program: consumer, run: all(lacksB, killed, wrote("app-changelog", "b")), want: "lost..."},
		"results are no dead letters":     {program: consumer, run: all(lacksB, killed, wrote(Results, "b")), want: "lost..."},
		"a hang follows from a loss":      {program: job, run: all(foundByAudit(audit.Lost), ended(TimedOut)), want: "lost; audited 1 []"},
	})
}

func TestExceptionsToRepeats(t *testing.T) {
	t.Parallel()
	twice := out("a", "a", "b", "c")
	exactlyOnce := all(consumer, asked("TxnOffsetCommit"))
	resent := foundByAudit(audit.Duplicated)
	resentByIdempotent := audited(audit.Finding{Kind: audit.Duplicated, Topic: "out", Count: 1, Producer: &audit.Producer{Idempotent: true}})
	tryAll(t, map[string]trial{
		"fetched once":              {program: consumer, run: all(out("a", "b", "b", "c"), saw(Fetched)), want: "duplicated; sent-again 1 [b]"},
		"fetched again":             {program: consumer, run: all(out("a", "b", "b", "c"), saw(Fetched, Fetched)), want: "redelivered"},
		"nothing explains it":       {program: consumer, run: twice, want: "duplicated; sent-again 1 [a]"},
		"has joined again":          {program: consumer, run: all(twice, asked("OffsetFetch")), want: "redelivered"},
		"in a share group":          {program: all(consumer, asked("ShareGroupHeartbeat")), run: twice, want: "redelivered"},
		"has restarted":             {program: consumer, run: all(twice, restarted), want: "redelivered"},
		"the audit saw a delivery":  {program: consumer, run: all(twice, foundByAudit(audit.Redelivered)), want: "redelivered"},
		"a job has failed":          {program: job, run: all(twice, ended(Failed)), want: "gave-up"},
		"a job hangs":               {program: job, run: all(twice, ended(TimedOut)), want: "hung; stuck 0 []"},
		"after a bad record":        {program: exactlyOnce, run: all(twice, had(AddsBadInput)), want: "redelivered"},
		"outside a transaction":     {program: all(exactlyOnce, wrote(Results, "a")), run: all(wrote(Results, "a", "a"), killed), want: "redelivered"},
		"resent, and reported once": {program: job, run: all(twice, resent), want: "duplicated; audited 1 []"},
		"resent after a restart":    {program: consumer, run: all(twice, resent, restarted), want: "redelivered"},
		"resent after a rebalance":  {program: consumer, run: all(twice, resent, had(Rebalances)), want: "redelivered"},
		"resent after a join":       {program: consumer, run: all(twice, resent, asked("OffsetFetch")), want: "duplicated; audited 1 []"},
		"idempotent after a join":   {program: consumer, run: all(twice, resentByIdempotent, asked("OffsetFetch")), want: "redelivered"},
	})
}

func TestExpectedTopics(t *testing.T) {
	t.Parallel()
	expected := Rules{Expected: []string{"out"}}
	tooFew := all(out("a", "c"), foundByAudit(audit.Missing))
	tooMany := all(out("a", "a", "b", "c"), foundByAudit(audit.Extra))
	secondRepeated := func(h *History) { h.Calls[1].Attempts = 2 }
	abandoned := foundByAudit(audit.Abandoned)
	tryAll(t, map[string]trial{
		"too few":                    {program: job, run: tooFew, rules: expected, want: "lost; never-stored 1 []"},
		"ignored":                    {program: job, run: tooFew, rules: Rules{Ignored: []string{"out"}}, want: "fine"},
		"after a reported failure":   {program: job, run: all(tooFew, ended(Failed)), rules: expected, want: "gave-up"},
		"after a refused call":       {program: endpoint, run: all(tooFew, secondRefused), rules: expected, want: "gave-up"},
		"the audit knows the cause":  {program: job, run: all(tooFew, audited(acks1)), rules: expected, want: "lost; audited 1 [c]"},
		"a marker names the record":  {program: consumer, run: all(tooFew, killed), rules: expected, want: "lost; early-commit 1 [b]"},
		"other records are allowed":  {program: job, run: out("x", "y", "z"), rules: expected, want: "fine"},
		"only the audit counts them": {program: consumer, run: out("a", "a", "b", "c"), rules: expected, want: "fine"},
		"too many":                   {program: job, run: tooMany, rules: expected, want: "duplicated; sent-again 1 []"},
		"after a repeated call":      {program: endpoint, run: all(tooMany, secondRepeated), rules: expected, want: "fine"},
		"from an endless sender":     {program: all(job, ended(Stopped)), run: tooMany, rules: expected, want: "fine"},
		"a failed send is made up":   {program: job, run: abandoned, want: "fine"},
		"and where no count shows":   {program: job, second: out("a"), run: abandoned, want: "lost; never-stored 1 []"},
		"unless the sender restarts": {program: job, second: out("a"), run: all(abandoned, killed), want: "fine"},
	})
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
	tryAll(t, map[string]trial{
		"attempts before the start excuse nothing": {program: endpoint, run: all(twice, acceptedAfter("a")), want: "duplicated; sent-again 1 [a]"},
		"attempts that have stored records do":     {program: endpoint, run: all(twice, acceptedAfter("a", "a")), want: "fine"},
		"and so do those during the accident":      {program: endpoint, run: all(twice, saw(Noted)), want: "fine"},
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
		"details beside the markers of all work": {
			program: all(orders, out("o-1 host 4", "o-2 host 9", "o-3 host 9")), run: out("o-1 host 4", "o-2 host 4", "o-3 host 4"), want: "fine",
		},
		"an unknown record beside all the work": {program: all(orders, out("o-1", "o-2", "o-3")), run: out("o-1", "o-2", "o-3", "retrying"), want: "fine"},
		"a failed call does not overtake":       {program: serves("k:a", "k:b", "k:c"), run: all(out("k:a", "k:c", "k:b"), secondRefused), want: "gave-up"},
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
		if got := Learn(history(consumer, wrote(topic, "a", "b", "c"))).Sorts[topic]; got != State {
			t.Errorf("%s is compared as %s, want %s", topic, got, State)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		c := cases[name]
		if got := Learn(history(consumer, c.program), history(consumer, c.program, c.second)).Sorts["side"]; got != c.want {
			t.Errorf("%s is compared as %s, want %s", name, got, c.want)
		}
	}
}
