package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

var ofCommand = scenario.Traits{Command: true, Input: true}

// planOf plans for a consumer that writes records to orders, in requests of a size.
func planOf(o Options, records, perRequest, limit int) (scenarios []scenario.Scenario, total int) {
	p := New(o, baselineOf(records, perRequest), limit)
	return p.Scenarios, p.Total
}

func baselineOf(records, perRequest int) *scenario.Baseline {
	orders := accident.Target{Topic: "orders"}
	n := &scenario.Baseline{
		Normal: &judge.Normal{}, Brokers: 3, InGroup: true, Subscribes: true,
		Behavior: scenario.Behavior{Service: true, Inputs: records},
		Last:     watch.Counts{orders: records, {Request: "OffsetCommit"}: 2, {Request: "JoinGroup"}: 1},
		Batches:  map[accident.Target][]watch.Batch{},
	}
	n.Input = judge.Input{Delivered: true, Foreign: records}
	n.Replicas = map[string]int{"orders": 3}
	for last := perRequest; last <= records; last += perRequest {
		n.Batches[orders] = append(n.Batches[orders], watch.Batch{Request: last, Last: last})
	}
	return n
}

// recordsOf returns the records at which a plan has an accident.
func recordsOf(scenarios []scenario.Scenario, name accident.Kind) (records []int) {
	for _, s := range scenarios {
		if s.Accident.Name == name && s.Topic != "" {
			records = append(records, s.Nth)
		}
	}
	return records
}

func TestPlanSamplesManyRecords(t *testing.T) {
	t.Parallel()
	scenarios, total := planOf(Options{Traits: ofCommand, Skip: []string{"frozen-member"}}, 100_000, 1, 150)
	const atRecords, atCommits, atJoins, atMoments = 15, 12, 8, 8
	if len(scenarios) != 150 || total != 100_000*atRecords+2*atCommits+atJoins+atMoments {
		t.Fatalf("%d of %d scenarios", len(scenarios), total)
	}
	const weakAtCommits = 5
	const firstTurn = atRecords + atCommits - weakAtCommits + atMoments
	pairs, distinct := map[string]bool{}, map[scenario.Scenario]bool{}
	for i, s := range scenarios {
		distinct[s] = true
		if i < firstTurn {
			pairs[fmt.Sprint(s.Accident, s.Request, s.Moment)] = true
		}
	}
	if len(pairs) != firstTurn || slices.IndexFunc(scenarios, func(s scenario.Scenario) bool { return s.Request == "JoinGroup" }) < firstTurn || len(distinct) != len(scenarios) {
		t.Errorf("the plan repeats itself: %v", scenarios)
	}
	for name, want := range map[accident.Kind][]int{
		accident.NoLeader: {100_000, 1, 50_001, 25_001, 75_001},
		"rebalance":       {1, 100_000, 50_001},
		"deploy":          {50_001, 100_000, 1},
	} {
		if got := recordsOf(scenarios, name); !slices.Equal(got[:len(want)], want) {
			t.Errorf("%s comes at the records %v, want %v first", name, got, want)
		}
	}
}

func TestFirstTenRuns(t *testing.T) {
	t.Parallel()
	out, join := accident.Target{Topic: "out"}, accident.Target{Request: "JoinGroup"}
	commit, end := accident.Target{Request: "OffsetCommit"}, accident.Target{Request: "EndTxn"}
	const atRecord = "crash-before-replication@out/0#1 write-refused@out/0#1 kill-while-sending@out/0#1 crash-before-answer@out/0#1 "
	for name, c := range map[string]struct {
		points   watch.Counts
		consumes bool
		also     []string
		want     string
	}{
		"sink": {
			watch.Counts{commit: 1, join: 1},
			true, nil,
			"kill-before-answer@OffsetCommit#1 crash-loop@busy deploy-loop@busy rebalance@OffsetCommit#1 add-partitions@idle " +
				"rebalance@idle all-brokers-down@start all-brokers-down@idle deploy@ready",
		},
		"on request": {watch.Counts{commit: 1, join: 1}, true, []string{"slow-member"}, "slow-member@OffsetCommit#1 kill-before-answer@OffsetCommit#1"},
		"exactly once": {
			watch.Counts{out: 1, end: 1, join: 1},
			true, nil,
			atRecord + "kill-before-answer@EndTxn#1 crash-loop@busy deploy-loop@busy no-leader@out/0#1 no-leader@EndTxn#1 rebalance@EndTxn#1",
		},
		"transactional producer": {watch.Counts{out: 1, end: 1}, false, nil, atRecord + "no-leader@out/0#1 no-leader@EndTxn#1"},
	} {
		b := &scenario.Baseline{Normal: &judge.Normal{}, Brokers: 3, Last: c.points}
		if c.consumes {
			b.InGroup, b.Subscribes, b.Service, b.Inputs = true, true, true, 3
			b.Input = judge.Input{Delivered: true, Foreign: 3}
		}
		if got := fmt.Sprint(New(Options{Traits: ofCommand, Also: c.also}, b, 10).Scenarios); !strings.HasPrefix(got, "["+c.want) {
			t.Errorf("%s: the plan begins with\n%s, want\n[%s", name, got, c.want)
		}
	}
}

func TestPlanTriesOtherRequestsFirst(t *testing.T) {
	t.Parallel()
	scenarios, total := planOf(Options{Traits: ofCommand}, 6, 3, 1000)
	if got := recordsOf(scenarios, accident.NoLeader); len(scenarios) != total || !slices.Equal(got, []int{6, 3, 1, 4, 5, 2}) {
		t.Errorf("%d of %d scenarios, with the records %v", len(scenarios), total, got)
	}
	repeat := slices.IndexFunc(scenarios, func(s scenario.Scenario) bool { return s.Topic != "" && s.Nth%3 != 0 })
	if slices.ContainsFunc(scenarios[repeat:], func(s scenario.Scenario) bool { return s.Topic == "" || s.Nth%3 == 0 }) {
		t.Errorf("a request is repeated before the rest is tried: %v", scenarios)
	}
}

func TestPlanOfATestHasOnePointForEachRequest(t *testing.T) {
	t.Parallel()
	const want = "[crash-before-replication@orders/0#6 crash-before-answer@orders/0#6 no-leader@orders/0#6 " +
		"crash-before-replication@OffsetCommit#2 crash-before-answer@OffsetCommit#2 no-leader@OffsetCommit#2 leader-moves@orders/0#3]"
	const requests, accidents = 5, 8
	if scenarios, total := planOf(Options{}, 6, 3, 7); fmt.Sprint(scenarios) != want || total != requests*accidents {
		t.Errorf("%d scenarios, first %v", total, scenarios)
	}
	scenarios, _ := planOf(Options{Also: []string{"write-refused"}, Skip: []string{"no-leader"}}, 6, 3, 1000)
	if len(recordsOf(scenarios, accident.WriteRefused)) != 2 || len(recordsOf(scenarios, accident.NoLeader)) != 0 {
		t.Errorf("asked for other accidents: %v", scenarios)
	}
}

func TestPlanIncludesTheRecordThatAPatternNames(t *testing.T) {
	t.Parallel()
	orders := accident.Target{Topic: "shop.orders"}
	b := &scenario.Baseline{
		Normal: &judge.Normal{}, Brokers: 3, Last: watch.Counts{orders: 5},
		Batches: map[accident.Target][]watch.Batch{orders: {{Last: 5}}},
	}
	for pattern, want := range map[string][]int{
		`^TestShop/pause@shop\.orders/0_2$`:      {5, 2},
		`^TestShop$/^pause@shop.orders$/^0_2$`:   {5, 2},
		`TestShop/pause@shop.orders/0_5`:         {5},
		`TestShop/pause@shop.orders/0_6`:         {5},
		`TestShop|TestBills/pause@bills/0_2`:     {5},
		`TestShop/write-refused@shop.orders/0_2`: {5},
	} {
		p := New(Options{}, b, 100)
		for _, s := range scenario.InPattern(pattern) {
			p.Include(s)
		}
		if got := recordsOf(p.Scenarios, "pause"); !slices.Equal(got, want) || p.Total != 7+len(want) {
			t.Errorf("%s: %d scenarios, and pause at the records %v, want %v", pattern, p.Total, got, want)
		}
	}
}

func TestPlanInterruptsWorkInProgress(t *testing.T) {
	t.Parallel()
	if !inject.CanFreeze {
		t.Skip("needs SIGSTOP")
	}
	member := scenario.Baseline{InGroup: true, Subscribes: true, Behavior: scenario.Behavior{Service: true, CommitsAtWork: true, Inputs: 3}}
	timed := member
	timed.UntilCommit[watch.FirstDelivery] = 4 * time.Second
	worker := timed
	worker.Inputs = 0
	worker.CallsFeed = true
	prefilled := timed
	prefilled.Inputs = 0
	for name, c := range map[string]struct {
		scenario.Baseline
		traits scenario.Traits
		want   string
	}{
		"commits at once":      {member, ofCommand, "[frozen-member@work rebalance@work]"},
		"commits by the clock": {timed, ofCommand, "[kill-after-commit@timer frozen-member@work rebalance@work]"},
		"task queue":           {worker, ofCommand, "[kill-after-commit@timer rebalance@work frozen-member@work]"},
		"input from --setup":   {prefilled, ofCommand, "[frozen-member@work]"},
		"own offsets":          {scenario.Baseline{Behavior: scenario.Behavior{Service: true, Inputs: 3}}, ofCommand, "[kill-before-write@work]"},
		"a test":               {timed, scenario.Traits{}, "[]"},
	} {
		c.Normal = &judge.Normal{}
		c.Input.Delivered = true
		c.Brokers = 3
		options := Options{Traits: c.traits, Also: []string{allAccidents}, Skip: []string{"deploy"}}
		scenarios := New(options, &c.Baseline, 200).Scenarios
		scenarios = slices.DeleteFunc(scenarios, func(s scenario.Scenario) bool { return s.Moment != scenario.AtWork && s.Moment != scenario.AtTimer })
		if got := fmt.Sprint(scenarios); got != c.want {
			t.Errorf("%s: the plan has %s, want %s", name, got, c.want)
		}
	}
}

func TestScalingSuitsOnlySomePrograms(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		normal      judge.Normal
		adds, offer bool
	}{
		"no group":    {judge.Normal{}, true, true},
		"group":       {judge.Normal{History: judge.History{Requests: map[string]int{"JoinGroup": 1}}}, true, false},
		"share group": {judge.Normal{History: judge.History{Requests: map[string]int{"ShareGroupHeartbeat": 1}}}, false, false},
		"changelog":   {judge.Normal{Sorts: map[string]judge.Sort{"counts-changelog": judge.State}}, false, true},
	} {
		b := &scenario.Baseline{Normal: &c.normal, Brokers: 3, Behavior: scenario.Behavior{Service: true, Inputs: 3}}
		p := New(Options{Traits: ofCommand}, b, 100)
		runs := fmt.Sprint(p.Scenarios)
		if strings.Contains(runs, "add-partitions@idle") != c.adds || strings.Contains(runs, "second-replica") {
			t.Errorf("%s: the plan has %s", name, runs)
		}
		if notes := p.Offers(); strings.Contains(fmt.Sprint(notes), "add --also second-replica") != c.offer {
			t.Errorf("%s: the notes are %q", name, notes)
		}
		asked := New(Options{Traits: ofCommand, Also: []string{"second-replica"}}, b, 1)
		if (fmt.Sprint(asked.Scenarios) == "[second-replica@busy]") != c.offer {
			t.Errorf("%s: with --also, the plan begins with %v", name, asked.Scenarios)
		}
	}
}

func TestPlanSaysWhatOneBrokerLeavesOut(t *testing.T) {
	t.Parallel()
	p := New(Options{}, &scenario.Baseline{Normal: &judge.Normal{}, Brokers: 1, Last: watch.Counts{{Topic: "orders"}: 1}}, 100)
	if len(p.Scenarios) != 4 || len(p.Notes) != 1 {
		t.Errorf("scenarios %v, notes %q", p.Scenarios, p.Notes)
	}
}

// A slow program must get each kind before its budget is spent.
func TestCommandGetsEachKindEarly(t *testing.T) {
	t.Parallel()
	forEachTraffic(t, []string{"orders", "bills"}, func(t *testing.T, b *scenario.Baseline) {
		p := New(Options{Traits: ofCommand}, b, DefaultLimit)
		kinds := map[*scenario.Accident]bool{}
		for _, s := range p.Series {
			kinds[s.Accident] = true
		}
		for _, s := range p.Scenarios[:min(len(p.Scenarios), len(kinds)+len(firstRuns()))] {
			delete(kinds, s.Accident)
		}
		if len(kinds) > 0 {
			t.Errorf("%d kinds come late in %v", len(kinds), p.Scenarios)
		}
	})
}

func TestCommandCannotAskForRedelivery(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("redelivery@OffsetFetch#1")
	if err != nil {
		t.Fatal(err)
	}
	for _, traits := range []scenario.Traits{{}, ofCommand} {
		for _, err := range []error{Options{Traits: traits, Also: []string{"all", "redelivery"}}.Check(), s.Check(traits)} {
			if (err != nil) != traits.Command || (err != nil && !strings.Contains(err.Error(), "only for tests")) {
				t.Errorf("with %+v: %v", traits, err)
			}
		}
	}
}
