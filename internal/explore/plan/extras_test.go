package plan

import (
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/accident"
)

func TestExtrasTakeNoRunFromOthers(t *testing.T) {
	t.Parallel()
	_, total := planOf(Options{}, 5, 1, 1)
	for limit := 1; limit <= total+5; limit++ {
		without, _ := planOf(Options{}, 5, 1, limit)
		with, _ := planOf(Options{Strict: true}, 5, 1, limit)
		if !slices.Equal(with[:len(without)], without) || len(recordsOf(with, accident.UnnoticedCrash)) != max(0, limit-total) {
			t.Fatalf("with a limit of %d, the plan is %v", limit, with)
		}
	}
}

func TestWhoGetsTheUnnoticedCrash(t *testing.T) {
	t.Parallel()
	check := func(o Options, want bool) {
		t.Helper()
		scenarios, _ := planOf(o, 1, 1, 200)
		if got := len(recordsOf(scenarios, accident.UnnoticedCrash)) > 0; got != want {
			t.Errorf("with %+v, the plan has it: %v", o, got)
		}
	}
	check(Options{}, false)
	check(Options{Traits: ofCommand}, false)
	check(Options{Also: []string{"all"}}, false)
	check(Options{Strict: true, Skip: []string{"pause"}}, true)
	check(Options{Strict: true, Skip: []string{"unnoticed-crash"}}, false)
	for _, part := range []string{"no-leader", "crash-before-write", "crash-before-replication", "crash-before-answer"} {
		check(Options{Strict: true, Skip: []string{part}}, false)
		check(Options{Strict: true, Also: []string{"all"}, Skip: []string{part}}, false)
		check(Options{Also: []string{"unnoticed-crash"}, Skip: []string{part}}, true)
	}
}

func TestIncludeExtras(t *testing.T) {
	t.Parallel()
	for limit, want := range map[int][]int{1: {2}, 200: {2, 1}} {
		p := New(Options{Strict: true}, baselineOf(2, 1), limit)
		p.IncludeExtras()
		if got := recordsOf(p.Scenarios, accident.UnnoticedCrash); !slices.Equal(got, want) {
			t.Errorf("with a limit of %d, the extra is at the records %v, want %v", limit, got, want)
		}
	}
}
