package seed

import (
	"flag"
	"fmt"
	"slices"
	"testing"
)

// invoke pretends that go test was started with these variables, and this value of -run.
func invoke(t *testing.T, seed, seeds, pattern string) {
	t.Setenv("MINIKAFKA_SEED", seed)
	t.Setenv("MINIKAFKA_SEEDS", seeds)
	set := func(value string) {
		if err := flag.Set("test.run", value); err != nil {
			t.Fatal(err)
		}
	}
	before := runPattern()
	t.Cleanup(func() { set(before) })
	set(pattern)
}

func TestSeveral(t *testing.T) {
	for _, row := range []struct {
		seed, seeds, pattern string
		want                 []uint64
	}{
		{want: []uint64{1, 2}},
		{pattern: "TestSwarm", want: []uint64{1, 2}},
		{pattern: "^TestSwarm$/^MINIKAFKA_SEED=70$", want: []uint64{70}},
		{seed: "7", want: []uint64{7}},
		{seed: "7", seeds: "1", want: []uint64{7, 8, 9, 10, 11}},
	} {
		invoke(t, row.seed, row.seeds, row.pattern)
		if got := Several(t, 5); !slices.Equal(got, row.want) {
			t.Errorf("%+v: the seeds are %v", row, got)
		}
	}
	invoke(t, "", "1", "")
	if first := New(t); first == New(t) {
		t.Errorf("two searches begin with the seed %d", first)
	}
}

type tableCase struct {
	TB
	name    string
	skipped bool
}

func (c *tableCase) Name() string { return c.name }
func (c *tableCase) Skip(...any)  { c.skipped = true }

// casesThatRun returns those of 400 cases that skip does not skip.
func casesThatRun(t *testing.T, skip func(TB)) (names []string) {
	for i := range 400 {
		c := &tableCase{TB: t, name: fmt.Sprint("TestTable/", i)}
		if skip(c); !c.skipped {
			names = append(names, c.name)
		}
	}
	return names
}

func TestPlainRunsHaveTheSameCases(t *testing.T) {
	invoke(t, "", "", "")
	first := casesThatRun(t, SkipOutsideSample)
	if len(first) < 75 || len(first) > 125 {
		t.Errorf("%d of 400 cases run, want about a quarter", len(first))
	}
	if second := casesThatRun(t, SkipOutsideSample); !slices.Equal(first, second) {
		t.Errorf("the first run has %v, and the second %v", first, second)
	}
	if slow := casesThatRun(t, SkipUnlessGiven); len(slow) > 0 {
		t.Errorf("%d slow tests run", len(slow))
	}
}

func TestNothingIsSkippedOnRequest(t *testing.T) {
	for _, row := range []struct{ seed, seeds, pattern string }{{seed: "7"}, {seeds: "1"}, {pattern: "TestTable"}} {
		invoke(t, row.seed, row.seeds, row.pattern)
		for _, skip := range []func(TB){SkipOutsideSample, SkipUnlessGiven} {
			if n := len(casesThatRun(t, skip)); n != 400 {
				t.Errorf("%+v: only %d of 400 cases run", row, n)
			}
		}
	}
}
