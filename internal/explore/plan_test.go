package explore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/control/accident"
)

func TestPlanSamplesManyRecords(t *testing.T) {
	t.Parallel()
	n := &baseline{brokers: 3, inGroup: true, last: counts{{Topic: "orders"}: 100_000, {Request: "OffsetCommit"}: 2, {Request: "JoinGroup"}: 1}}
	steps, total := (&explorer{Options: Options{Program: &Program{}}, normal: n, report: &Report{}}).plan(100)
	if len(steps) != 100 || total != 100_002*10+8 {
		t.Fatalf("%d of %d steps", len(steps), total)
	}
	pairs, distinct, sample := map[string]bool{}, map[step]bool{}, []int{}
	for i, s := range steps {
		if distinct[s] = true; i < 28 {
			pairs[fmt.Sprint(s.kind, s.Request)] = true
		}
		if s.kind.name == accident.NoLeader && s.Topic != "" {
			sample = append(sample, s.nth)
		}
	}
	if len(pairs) != 28 || len(distinct) != 100 {
		t.Errorf("the plan repeats itself: %v", steps)
	}
	if want := []int{100_000, 1, 50_001, 25_001, 75_001}; !slices.Equal(sample[:5], want) {
		t.Errorf("records %v, want %v first", sample, want)
	}
}

func TestPlanSaysWhatOneBrokerLeavesOut(t *testing.T) {
	t.Parallel()
	e := &explorer{normal: &baseline{brokers: 1, last: counts{{Topic: "orders"}: 1}}, report: &Report{}}
	if steps, _ := e.plan(100); len(steps) != 4 || len(e.report.Notes) != 1 {
		t.Errorf("steps %v, notes %q", steps, e.report.Notes)
	}
}

func TestEachAccidentIsTried(t *testing.T) {
	t.Parallel()
	for _, s := range accident.Stories {
		if kindNamed(s.Kind) == nil {
			t.Errorf("add %s to kinds", s.Kind)
		}
	}
}

func FuzzStepNames(f *testing.F) {
	for _, name := range []string{"pause@orders/1#3", "pause@a.b#1", "kill-before-write@EndTxn#2", "pause@EndTxn/any#2", "pause@orders#0"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if s, err := parseStep(name); err == nil {
			if again, err := parseStep(s.String()); again != s {
				t.Errorf("%q is %v, which is %v: %v", name, s, again, err)
			}
		}
	})
}
