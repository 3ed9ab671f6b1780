package judge

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// perCall returns a program whose rows also have a column that depends on how often the test has run it.
func perCall(column func(call int) string) stateful {
	calls := 0
	return func(input []string) change {
		calls++
		return keeps(func(_, value string) string { return value + "|" + column(calls) })(input)
	}
}

func TestControlsWithoutAnEffectExplainNothing(t *testing.T) {
	t.Parallel()
	const withoutFaults = 2
	tryExperiments(t, map[string]experimentRow{
		"a new minute has begun": {
			program: perCall(func(call int) string { return fmt.Sprint("08:1", min(1, call/(withoutFaults+1))) }),
			input:   statuses, handled: "012|23", run: resumed(2), want: `unclear: --results has "a|paid|08:11" instead of "a|paid|08:10" (column 3)`,
		},
		"a set has had one order by chance": {
			program: perCall(func(call int) string {
				return []string{"desk lamp", "lamp desk"}[min(1, call/(withoutFaults+1))^(call/5)]
			}),
			input: statuses, handled: "012|23", run: resumed(2), want: "unclear...", controls: none,
		},
	})
}

func TestRowThatReturnsToItsSeed(t *testing.T) {
	t.Parallel()
	// --results leaves out the lines that it has printed before the start.
	withoutZero := keeps(func(row, value string) string { return strings.TrimPrefix(add(row, value), "0") })
	tryExperiments(t, map[string]experimentRow{
		"applied twice": {
			program: withoutZero, input: "b 2,a -5,a 5,b 3", handled: "01|123", run: resumed(1),
			want: `unclear: --results has "a|-5", which no run without faults had, as it does if input comes twice ()`,
		},
	})
}

func TestForgottenTotalsBesideIdleKeys(t *testing.T) {
	t.Parallel()
	// forgets overwrites the stored total of a key with what it has summed up since its start.
	forgets := func(input []string) change {
		last := slices.Index(input, restart)
		kept := slices.DeleteFunc(slices.Clone(input[:last+1]), func(old string) bool {
			return slices.ContainsFunc(input[last+1:], func(later string) bool { return later[0] == old[0] })
		})
		return sums(append(kept, input[last+1:]...))
	}
	metric := func(name string) stateful {
		return func(input []string) change {
			return wrote(Results, fmt.Sprint(name, "|", len(input)-slices.Index(input, restart)-1))
		}
	}
	const input = "c 1,c 2,a 10,a 20"
	tryExperiments(t, map[string]experimentRow{
		"totals in memory": {
			program: forgets, input: "a 1,a 2,a 4,a 8,a 16,a 32,a 64,c 1,c 2,a 128", handled: "012345678|9", run: resumed(9), want: "lost; state-in-memory...",
		},
		"a metric beside them": {program: both(sums, metric("handled")), input: input, handled: "01|23", run: resumed(2), want: "unclear..."},
		"a metric of a key":    {program: both(sums, metric("a|handled")), input: input, handled: "01|23", run: resumed(2), want: "unclear..."},
		"a metric alone":       {program: metric("handled"), input: input, handled: "0123|", run: resumed(4), want: "unclear..."},
		"beside a right total": {program: both(sums, metric("c")), input: input, handled: "012|3", run: resumed(3), want: "unclear..."},
	})
}

func TestLookupTopicAllowsNoControls(t *testing.T) {
	t.Parallel()
	normal := Learn(history(reads("a 1", "a 2"), wrote(Results, "a|3"), func(h *History) {
		h.Sources["prices"] = Source{Records: list("a 5", "b 6"), Foreign: true, Fed: true}
	}))
	unexpected := func(c Change) *Control {
		t.Errorf("a control run for %v", c)
		return &Control{Outputs: map[string]match.Records{}}
	}
	if noticed := normal.Confirm(Results, Sensitivity{}, unexpected); noticed.Withheld != "" {
		t.Errorf("the summary claims %+v", noticed)
	}
}

func TestSavedRunKeepsTheEventsThatCausesNeed(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	first := history(consumer, saw(Fetched, Committed))
	if err := (Saved{WithoutFaults: []History{first, first}}).Write(&file); err != nil {
		t.Fatal(err)
	}
	saved, err := ReadSaved(&file)
	if err != nil || len(saved.WithoutFaults[0].Events) != 2 {
		t.Errorf("%v: the saved runs are %+v", err, saved.WithoutFaults)
	}
}

func TestRepartitionRepeatsInputTwice(t *testing.T) {
	t.Parallel()
	repartitions := source("repartition", Source{Records: list("a:1"), Passed: map[int32]int64{0: 1}})
	tryExperiments(t, map[string]experimentRow{
		"no commit": {program: sums, input: amounts, handled: "012345|012345012345", both: repartitions, run: resumed(0), want: "duplicated; applied-twice 6...", controls: 5},
		"only the input was committed": {
			program: sums, input: amounts, handled: "012345|012345", both: repartitions, run: resumed(6), want: "duplicated; applied-twice 6...", controls: 5,
		},
	})
}

func TestRowThatIsTooHighIsNotMissing(t *testing.T) {
	t.Parallel()
	tryExperiments(t, map[string]experimentRow{
		"its only input": {program: sums, input: "a 1,a 2,c 5", run: all(resumed(3), wrote(Results, "a|777", "c|999")), want: "unclear..."},
	})
}

func TestOutputIsNotItsOwnWitness(t *testing.T) {
	t.Parallel()
	// The program notes each record that it has seen. Each order that is not deleted has a row, and one for its item.
	seen := each(Results, func(in string, _, _ int) string { return "seen " + in })
	orders := func(input []string) change {
		var lines []string
		for _, r := range history(upserts(input)).Outputs[Results].Records.All() {
			lines = append(lines, r.Value[:1], "item")
		}
		return wrote(Results, lines...)
	}
	tryExperiments(t, map[string]experimentRow{
		"a deletion is noted, but lost": {
			program: both(seen, orders), input: "a x1,b x2,a deleted", want: "lost; taken-for-done early-commit 1 [a deleted]...",
			run: all(resumed(2), commitsAll, wrote(Results, "seen a x1", "seen b x2", "seen a deleted", "a", "item", "b", "item")),
		},
	})
}

func TestNoSuspectWithholdsAllInput(t *testing.T) {
	t.Parallel()
	status := func(input []string) change {
		if len(input) == 0 || input[len(input)-1] == restart {
			return wrote(Results, "idle")
		}
		return wrote(Results, "busy")
	}
	tryExperiments(t, map[string]experimentRow{
		"the status of a new process": {program: status, input: "a 1,a 2", handled: "01|", run: resumed(2), want: "unclear..."},
	})
}
