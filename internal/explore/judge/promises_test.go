package judge

import (
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

var acks1 = audit.Finding{Kind: audit.Lost, Topic: "out", Count: 1, Records: []audit.Record{{Value: "c"}}}

func TestPromiseOfAJob(t *testing.T) {
	t.Parallel()
	tryAll(t, map[string]trial{
		"same":                  {program: job, run: out("c", "a", "b"), want: "fine"},
		"promises by its exit":  {program: job, run: out("a", "c"), want: "lost; never-stored 1 [b]"},
		"reports its failure":   {program: job, run: all(out("a"), ended(Failed)), want: "gave-up"},
		"hangs":                 {program: job, run: all(out("a"), ended(TimedOut)), want: "hung; stuck 0 []"},
		"sends again":           {program: job, run: out("a", "a", "b", "c"), want: "duplicated; sent-again 1 [a]"},
		"aborts":                {program: job, run: all(out("a", "b"), asked("EndTxn")), want: "lost; ignored-abort 1 [c]"},
		"loss is reported once": {program: job, run: all(out("a", "b"), audited(acks1)), want: "lost; audited 1 [c]"},
		"exit excuses no ack":   {program: job, run: all(out("a"), audited(acks1), ended(Failed)), want: "lost; audited 1 [c]"},
		"repeat hides no loss":  {program: job, run: all(out("a", "a", "b"), killed), want: "lost; marked-as-sent 1 [c]"},
		"ignores a refusal":     {program: job, run: all(out("a", "c"), had(RefusesWrite)), want: "lost; ignored-error 1 [b]"},
		"exits before a kill":   {program: job, run: all(out(), had(Kills)), want: "lost; no-flush 3 [a b c]"},
		"starts over":           {program: job, run: all(out("a", "a", "b", "c"), killed), want: "redelivered"},
		"ignored":               {program: job, run: all(out(), audited(acks1)), rules: Rules{Ignored: []string{"out"}}, want: "fine"},
		"check objects":         {program: job, run: func(h *History) { h.Objection = "no" }, want: "check; objected 0 []"},
		"no accident":           {program: job, run: missed, want: "not-reached"},
		"differs without one":   {program: job, run: all(out("a"), missed), want: "not-reached; deviates"},
		"hangs without one":     {program: job, run: all(ended(TimedOut), missed), want: "not-reached; deviates"},
		"sends forever": {
			program: all(job, ended(Stopped)), rules: Rules{Expected: []string{"out"}}, want: "lost; ignored-error 1 []",
			run: all(out("a", "c", "d"), had(RefusesWrite), audited(audit.Finding{Kind: audit.Abandoned, Topic: "out", Count: 1})),
		},
	})
}

func TestPromiseOfACall(t *testing.T) {
	t.Parallel()
	lagging := func(h *History) {
		h.Calls[0].Caused = nil
		h.Calls[1].Caused = map[string]match.Records{"out": list("a", "b")}
	}
	lastRepeated := func(h *History) { h.Calls[2].Attempts = 2 }
	profiles := all(serves("x:user-1", "y:user-2", "z:user-3"), compacted("out"))
	tryAll(t, map[string]trial{
		"accepted":             {program: endpoint, run: out("a", "c"), want: "lost; answer-after-error early-answer 1 [b]"},
		"accepted too early":   {program: endpoint, run: all(out("a", "c"), saw(Sent, CallAccepted, Refused)), want: "lost; early-answer ignored-error 1 [b]"},
		"refused and missing":  {program: endpoint, run: all(out("a", "c"), secondRefused), want: "gave-up"},
		"refused and there":    {program: endpoint, run: secondRefused, want: "gave-up"},
		"one excuses no other": {program: endpoint, run: all(out("a", "b"), secondRefused), want: "lost; answer-after-error early-answer 1 [c]"},
		"exit excuses nothing": {program: endpoint, run: all(out("a", "b"), ended(Failed)), want: "lost..."},
		"cause is not known":   {program: all(endpoint, lagging), run: all(out("c"), secondRefused), want: "gave-up"},
		"repeated by explore":  {program: endpoint, run: all(out("a", "b", "c", "c"), lastRepeated), want: "fine"},
		"compacted":            {program: profiles, run: all(out("x:user-1", "z:user-3"), killed, lastRepeated), want: "lost; early-answer marked-as-sent 1 [user-2]"},
		"batches merge":        {program: serves("[o-1]", "[o-2]", "[o-3]"), run: out("[o-1]", "[o-2, o-3]"), want: "fine"},
		"counter starts again": {
			program: serves("seq 1 /orders/1", "seq 2 /orders/2", "seq 3 /orders/3"),
			run:     all(out("seq 1 /orders/1", "seq 1 /orders/2", "seq 2 /orders/3"), killed), want: "fine",
		},
		"only a counter": {program: serves("id 1", "id 2", "id 3"), run: all(out("id 1", "id 1", "id 2"), killed), want: "unclear..."},
		"one excuses not all": {
			program: all(serves("x1", "x2", "x3"), lagging), second: out("x4", "x5", "x6"), run: all(out("x7"), secondRefused), want: "unclear: out lacks...",
		},
		"excuses no input": {
			program: all(serves("", ""), consumer), run: all(out("a", "c"), killed, secondRefused), want: "lost; early-commit 1 [b]",
		},
		"damaged events":             {program: endpoint, run: all(out("a", "c"), func(h *History) { h.Events = []Event{{Kind: Fetched, Call: 2}} }), want: "lost..."},
		"all alike":                  {program: serves("x", "x", "x"), run: all(out("x"), secondRefused), want: "lost; answer-after-error early-answer 1 [x]"},
		"a refused one is not named": {program: serves("x", "x", "x"), run: all(out(), secondRefused), want: "lost; answer-after-error early-answer 2 [x x]"},
	})
}

func TestPromiseOfAConsumer(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	ownOffsets := all(consumer, committed(0))
	reset := func(h *History) { h.Input.Reset = true }
	tryAll(t, map[string]trial{
		"commit promises":       {program: consumer, run: all(lacksB, killed), want: "lost; early-commit 1 [b]"},
		"commits first":         {program: consumer, run: all(lacksB, deployed, saw(Fetched, Committed, Noted)), want: "lost; early-commit 1 [b]"},
		"commits after refusal": {program: consumer, run: all(lacksB, saw(Fetched, Sent, Noted, Refused, Committed)), want: "lost; commit-after-error 1 [b]"},
		"commits before refusal": {
			program: consumer, run: all(lacksB, saw(Fetched, Sent, Noted, Committed, Refused)), want: "lost; early-commit commit-after-error 1 [b]",
		},
		"skips a repeat": {
			program: consumer, run: all(lacksB, killed, saw(Fetched, Sent, Noted, Fetched, Committed)), want: "lost; taken-for-done early-commit 1 [b]",
		},
		"drops at a rebalance":     {program: consumer, run: all(lacksB, had(Rebalances)), want: "lost; dropped-on-revoke early-commit 1 [b]"},
		"skips after a failure":    {program: consumer, run: all(out("c"), had(FailsHandler)), want: "lost; skipped-on-error 2 [a b]"},
		"exit excuses nothing":     {program: consumer, run: all(lacksB, restarted, ended(Failed)), want: "lost..."},
		"left for the next start":  {program: consumer, run: all(out("a", "b"), committed(2)), want: "unfinished"},
		"the rest excuses nothing": {program: consumer, run: all(out("b"), committed(2)), want: "lost; commit-after-error early-commit 1 [a]"},
		"check of unfinished work": {program: consumer, run: all(committed(2), func(h *History) { h.Objection = "no" }), want: "unfinished"},
		"reset promises":           {program: consumer, run: all(out("a"), killed, reset), want: "lost; reset-to-end 2 [b c]"},
		"skipped by a reset": {
			program: consumer, run: all(out("a", "b"), deployed, asked("OffsetCommit"), audited(audit.Finding{Kind: audit.Skipped, Count: 1}), reset),
			rules: Rules{FailOn: []audit.Kind{audit.Skipped}}, want: "skipped; reset-to-end 1 []",
		},
		"an accepted skip hides nothing": {
			program: consumer, run: all(lacksB, killed, asked("OffsetCommit"), audited(audit.Finding{Kind: audit.Skipped, Count: 1})), want: "lost...",
		},
		"expected number hides nothing": {program: consumer, run: all(out("a", "a", "c"), killed), rules: Rules{Expected: []string{"out"}}, want: "lost; early-commit 1 [b]"},

		"own offsets/skips":   {program: ownOffsets, run: all(lacksB, killed, committed(2)), want: "lost; early-position 1 [b]"},
		"own offsets/goes on": {program: ownOffsets, run: all(lacksB, had(RefusesWrite), readOn(3)), want: "lost; ignored-error 1 [b]"},
		"own offsets/stops":   {program: ownOffsets, run: all(out("a", "b"), readOn(2)), want: `unclear: out lacks "c", and nothing shows whether the next start...`},
	})
}

func TestRepeats(t *testing.T) {
	t.Parallel()
	twice := out("a", "a", "b", "c")
	tryAll(t, map[string]trial{
		"after a kill":      {program: consumer, run: all(twice, killed), want: "redelivered"},
		"may fail":          {program: consumer, run: all(twice, killed), rules: Rules{FailOn: []audit.Kind{audit.Redelivered}}, want: "redelivered; delivered-again 1 [a]"},
		"exactly once":      {program: all(consumer, asked("TxnOffsetCommit")), run: all(twice, killed), want: "duplicated; wrong-offset 1 [a]"},
		"offsets outside":   {program: all(consumer, asked("EndTxn")), run: all(twice, killed), want: "redelivered; offsets-outside 1 [a]"},
		"after a deploy":    {program: consumer, run: all(twice, deployed), want: "redelivered-after-stop; no-commit-on-stop 1 [a]"},
		"by a wrong offset": {program: all(consumer, committed(2)), run: all(twice, deployed), want: "redelivered-after-stop; off-by-one 1 [a]"},
		"in a new group":    {program: consumer, run: all(twice, deployed, func(h *History) { h.Groups++ }), want: "redelivered-after-stop; new-group 1 [a]"},
		"after a rebalance": {program: consumer, run: all(out("a", "b", "b", "c"), had(Rebalances), shared("b", "c")), want: "redelivered"},
		"by two instances":  {program: consumer, run: all(out("a", "b", "c", "c"), had(Rebalances), shared("c", "c")), want: "duplicated; both-instances 1 [c]"},
		"within a batch":    {program: all(consumer, out("[a, b]", "[c]")), run: out("[a, b, b]", "[c]"), want: "duplicated; sent-again 1 [[a, b]]"},
	})
}

func TestDeadLetters(t *testing.T) {
	t.Parallel()
	failing := all(out("c"), had(FailsHandler))
	counter := all(reads("a", "b x", "a"), out("a:2", "b:1"), compacted("out"))
	tryAll(t, map[string]trial{
		"hold the records":  {program: consumer, run: all(failing, wrote("dead", "{a}", "{b}")), want: "gave-up"},
		"too few":           {program: consumer, run: all(failing, wrote("dead", "a")), want: "lost; skipped-on-error 1 [b]"},
		"hold hashed input": {program: all(reads("x", "y", "z"), job), run: all(failing, wrote("dead", "x", "y")), want: "unclear: dead has records..."},
		"only alerts": {
			program: consumer, run: all(failing, wrote("alerts", "lost a bill", "plan b failed")), want: "unclear: alerts has records that may or may not be...",
		},
		"ignored":             {program: consumer, run: all(failing, wrote("alerts", "a", "b")), rules: Rules{Ignored: []string{"alerts"}}, want: "lost..."},
		"beside normal ones":  {program: all(consumer, wrote("dead", "bad")), run: all(failing, wrote("dead", "a", "bad", "b")), want: "gave-up"},
		"a repeat is none":    {program: all(consumer, wrote("copy", "a", "b", "c")), run: all(out("a", "c"), wrote("copy", "a", "b", "b", "c"), killed), want: "lost..."},
		"a retry is none":     {program: consumer, run: all(out("a", "c"), retried("retry", "{b}")), want: "lost; dropped-retry 1 [b]"},
		"read only for a log": {program: consumer, run: all(out("a", "c"), retried("in-dlt", "{b}")), want: "gave-up"},
		"one for two totals":  {program: counter, run: all(out("a:1", "b:0"), wrote("dead", "x")), want: "unclear: dead has records..."},
		"progress is none": {
			program: all(consumer, wrote("last", "k:c"), compacted("last")), run: all(out("a", "c"), wrote("last", "k:b", "k:c"), killed), want: "lost...",
		},
		"that of another item":      {program: job, run: all(out("a", "c"), wrote("dead", "a")), want: "unclear..."},
		"bad record passed on":      {program: consumer, run: all(out("?", "a", "b", "c"), had(AddsBadInput)), want: "fine"},
		"bad record blocks":         {program: consumer, run: all(out(), committed(0), had(AddsBadInput), ended(TimedOut)), want: "hung; poisoned 0 []"},
		"bad record shifts":         {program: all(consumer, out("0|a", "1|b")), run: all(out("1|a", "2|b"), had(AddsBadInput)), want: "fine"},
		"bad record's own":          {program: consumer, run: all(out("?", "b", "c"), wrote("dead", "?"), had(AddsBadInput)), want: "lost; skipped-on-error 1 [a]"},
		"a new one of another item": {program: all(consumer, wrote("dead", "bad")), run: all(out("a", "c"), wrote("dead", "bad", "a")), want: "unclear: dead has..."},
	})
}
