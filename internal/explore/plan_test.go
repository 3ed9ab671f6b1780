package explore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// planOf plans for a consumer that writes records to orders, in requests of a size.
func planOf(o Options, records, perRequest, limit int) (scenarios []scenario, total int) {
	orders := accident.Target{Topic: "orders"}
	n := &baseline{
		Normal: &judge.Normal{}, brokers: 3, inGroup: true, subscribes: true, service: true, inputs: records,
		last:    counts{orders: records, {Request: "OffsetCommit"}: 2, {Request: "JoinGroup"}: 1},
		batches: map[accident.Target][]batch{},
	}
	for last := perRequest; last <= records; last += perRequest {
		n.batches[orders] = append(n.batches[orders], batch{request: last, last: last})
	}
	return (&explorer{Options: o, normal: n, report: &Report{}}).plan(limit)
}

// recordsOf returns the records at which a plan has an accident.
func recordsOf(scenarios []scenario, name accident.Kind) (records []int) {
	for _, s := range scenarios {
		if s.kind.name == name && s.Topic != "" {
			records = append(records, s.nth)
		}
	}
	return records
}

func TestPlanSamplesManyRecords(t *testing.T) {
	t.Parallel()
	scenarios, total := planOf(Options{Program: &Program{}}, 100_000, 1, 150)
	const atRecords, atCommits, atJoins, atMoments = 15, 12, 8, 5
	if len(scenarios) != 150 || total != 100_000*atRecords+2*atCommits+atJoins+atMoments {
		t.Fatalf("%d of %d scenarios", len(scenarios), total)
	}
	const firstTurn = atRecords + atCommits + atJoins + atMoments
	pairs, distinct := map[string]bool{}, map[scenario]bool{}
	for i, s := range scenarios {
		distinct[s] = true
		if i < firstTurn {
			pairs[fmt.Sprint(s.kind, s.Request, s.moment)] = true
		}
	}
	if len(pairs) != firstTurn || len(distinct) != len(scenarios) {
		t.Errorf("the plan repeats itself: %v", scenarios)
	}
	for name, want := range map[accident.Kind][]int{
		accident.NoLeader: {100_000, 1, 50_001, 25_001, 75_001},
		rebalance:         {1, 100_000, 50_001},
		deploy:            {50_001, 100_000, 1},
	} {
		if got := recordsOf(scenarios, name); !slices.Equal(got[:len(want)], want) {
			t.Errorf("%s comes at the records %v, want %v first", name, got, want)
		}
	}
}

func TestPlanTriesOtherRequestsFirst(t *testing.T) {
	t.Parallel()
	scenarios, total := planOf(Options{Program: &Program{}}, 6, 3, 1000)
	if got := recordsOf(scenarios, accident.NoLeader); len(scenarios) != total || !slices.Equal(got, []int{6, 3, 1, 4, 5, 2}) {
		t.Errorf("%d of %d scenarios, with the records %v", len(scenarios), total, got)
	}
	repeat := slices.IndexFunc(scenarios, func(s scenario) bool { return s.Topic != "" && s.nth%3 != 0 })
	if slices.ContainsFunc(scenarios[repeat:], func(s scenario) bool { return s.Topic == "" || s.nth%3 == 0 }) {
		t.Errorf("a request is repeated before the rest is tried: %v", scenarios)
	}
}

func TestPlanOfATestStaysAsReleased(t *testing.T) {
	t.Parallel()
	const want = "[crash-before-replication@orders/0#6 crash-before-answer@orders/0#6 no-leader@orders/0#6 " +
		"crash-before-replication@OffsetCommit#2 crash-before-answer@OffsetCommit#2 no-leader@OffsetCommit#2 leader-moves@orders/0#1]"
	if scenarios, total := planOf(Options{}, 6, 3, 7); fmt.Sprint(scenarios) != want || total != 9*8 {
		t.Errorf("%d scenarios, first %v", total, scenarios)
	}
	scenarios, _ := planOf(Options{Also: []string{"write-refused"}, Skip: []string{"no-leader"}}, 6, 3, 1000)
	if len(recordsOf(scenarios, accident.WriteRefused)) != 6 || len(recordsOf(scenarios, accident.NoLeader)) != 0 {
		t.Errorf("asked for other accidents: %v", scenarios)
	}
}

// docs/UPGRADING.md names these options.
func TestSkipRestoresThePlanOfTheLastRelease(t *testing.T) {
	t.Parallel()
	options := Options{Program: &Program{}, Skip: []string{"kill-after-commit", "frozen-member", "rebalance@work", "kill-before-write@work"}}
	scenarios, total := planOf(options, 3, 3, 1000)
	atMoments := slices.DeleteFunc(slices.Clone(scenarios), func(s scenario) bool { return s.moment == "" })
	const want = "[deploy@ready rebalance@idle all-brokers-down@start all-brokers-down@idle]"
	if fmt.Sprint(atMoments) != want || len(recordsOf(scenarios, rebalance)) != 3 || total != len(scenarios) {
		t.Errorf("%d scenarios: %v", total, scenarios)
	}
}

func TestPlanSaysWhatOneBrokerLeavesOut(t *testing.T) {
	t.Parallel()
	e := &explorer{normal: &baseline{Normal: &judge.Normal{}, brokers: 1, last: counts{{Topic: "orders"}: 1}}, report: &Report{}}
	if scenarios, _ := e.plan(100); len(scenarios) != 4 || len(e.report.Notes) != 1 {
		t.Errorf("scenarios %v, notes %q", scenarios, e.report.Notes)
	}
}

func TestEachAccidentIsTried(t *testing.T) {
	t.Parallel()
	for _, s := range accident.Stories {
		if _, err := kindNamed(string(s.Kind)); err != nil {
			t.Errorf("add %s to kinds", s.Kind)
		}
	}
}

func FuzzStepNames(f *testing.F) {
	for _, name := range []string{"pause@orders/1#3", "pause@a.b#1", "kill-before-write@EndTxn#2", "pause@EndTxn/any#2", "pause@orders#0", "deploy@ready", "bad-record@garbage#1"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if s, err := parseScenario(name); err == nil {
			if again, err := parseScenario(s.String()); again != s {
				t.Errorf("%q is %v, which is %v: %v", name, s, again, err)
			}
		}
	})
}
