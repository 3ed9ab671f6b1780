package judge

import (
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

// biller has a ledger in --results, and receipts in a topic.
var biller = all(consumer, wrote(Results, "a", "b", "c"))

var chargedTwice = wrote(Results, "a", "b", "b", "c")

func TestResultsMustBeStoredOnce(t *testing.T) {
	t.Parallel()
	const storedTwice = "duplicated; stored-twice 1 [b]"
	accepting := Rules{Accepted: []string{"redelivered"}}
	tryAll(t, map[string]trial{
		"after a kill":             {program: biller, run: all(chargedTwice, killed), want: storedTwice},
		"after a deploy":           {program: biller, run: all(chargedTwice, deployed), want: storedTwice},
		"after a rebalance":        {program: biller, run: all(chargedTwice, had(Rebalances)), want: storedTwice},
		"accepted":                 {program: biller, run: all(chargedTwice, killed), rules: accepting, want: "redelivered"},
		"accepted, without a kill": {program: biller, run: chargedTwice, rules: accepting, want: "duplicated; sent-again 1 [b]"},
		"only in the topic":        {program: biller, run: all(out("a", "b", "b", "c"), killed), want: "redelivered"},
		"all repeats must fail": {
			program: biller, run: all(chargedTwice, killed), rules: Rules{FailOn: []audit.Kind{audit.Redelivered}},
			want: "redelivered; delivered-again 1 [b]",
		},
	})
}

func TestRepeatedResultNamesBothWaysOut(t *testing.T) {
	t.Parallel()
	for cause, program := range map[Cause]change{StoredTwice: biller, OffByOne: all(biller, committed(2), asked("OffsetCommit"))} {
		v := trial{program: program, run: all(chargedTwice, killed)}.verdict()
		if !v.Fails() || v.Findings[0].Causes[0] != cause || !slices.Equal(v.Repeated, []string{Results}) {
			t.Fatalf("%s: got %+v", cause, v)
		}
		cure, option, _ := strings.Cut(v.Findings[0].Fix, "\n")
		if cure != advices[cause].fix.In("") || !strings.Contains(option, "--accept redelivered") {
			t.Errorf("%s: the fix is %q", cause, v.Findings[0].Fix)
		}
	}
}

func TestFailedCheckNamesInputThatWasFetchedAgain(t *testing.T) {
	t.Parallel()
	inGroup := func(h *History) { h.Groups = 1 }
	readsBack := func(h *History) { h.ReadBack = []string{"in"} }
	fails := func(h *History) {
		h.End = Failed
		h.Objection = "the test failed"
	}
	once := all(reads("a", "b", "c"), inGroup, saw(Fetched))
	const plain = "check; objected 0 []"
	test := Rules{Test: true}
	tryAll(t, map[string]trial{
		"again":                  {program: once, run: all(saw(Fetched), fails), rules: test, want: "check; objected-after-redelivery objected 0 []"},
		"once":                   {program: once, run: fails, rules: test, want: plain},
		"twice without faults":   {program: all(once, saw(Fetched)), run: fails, rules: test, want: plain},
		"the test's own records": {program: all(once, readsBack), run: all(saw(Fetched), fails), rules: test, want: plain},
	})
	for sends, program := range map[bool]change{false: once, true: all(once, job)} {
		fix := trial{program: program, run: fails, rules: test}.verdict().Findings[0].Fix
		if strings.Contains(fix, "send") != sends {
			t.Errorf("the test sends: %v, and its fix is %q", sends, fix)
		}
	}
}
