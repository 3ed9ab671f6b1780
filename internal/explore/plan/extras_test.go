package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// randomTraffic returns the baseline of a producer that sends to some topics, perhaps in transactions.
func randomTraffic(random *rand.Rand, topics ...string) *scenario.Baseline {
	b := &scenario.Baseline{
		Normal: &judge.Normal{}, Brokers: 3,
		Last: watch.Counts{}, Batches: map[accident.Target][]watch.Batch{}, Scattered: map[string]bool{},
	}
	for _, name := range watch.Requests[:random.IntN(len(watch.Requests))] {
		b.Last[accident.Target{Request: name}] = random.IntN(3)
	}
	for _, topic := range topics {
		b.Scattered[topic] = random.IntN(2) == 0
		partitions := 1 + random.IntN(12)
		for request := range 1 + random.IntN(40) {
			for _, partition := range random.Perm(partitions)[:1+random.IntN(min(3, partitions))] {
				records := 1 + random.IntN(3)
				for _, target := range []accident.Target{{Topic: topic, Partition: int32(partition)}, watch.WholeTopic(topic)} {
					b.Last[target] += records
					b.Batches[target] = append(b.Batches[target], watch.Batch{Request: request, Last: b.Last[target]})
				}
			}
		}
	}
	return b
}

// forEachTraffic calls check for generated baselines with some topics.
func forEachTraffic(t *testing.T, topics []string, check func(*testing.T, *scenario.Baseline)) {
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { check(t, randomTraffic(rand.New(rand.NewPCG(seed, 0)), topics...)) })
	}
}

var (
	withoutExtras = Options{Also: []string{"write-refused"}}
	withExtras    = Options{Also: withoutExtras.Also, Strict: true}
)

func TestThirtyRunsTryAllAccidents(t *testing.T) {
	t.Parallel()
	for _, topic := range []string{"orders", "orders-*"} {
		forEachTraffic(t, []string{topic}, func(t *testing.T, b *scenario.Baseline) {
			for _, limit := range []int{30, 199} {
				all := New(withExtras, b, limit).Scenarios
				tried := map[*scenario.Accident]bool{}
				for _, s := range all[:min(30, len(all))] {
					if s.Topic == topic {
						tried[s.Accident] = true
					}
				}
				if len(tried) != 10 || len(all) > limit {
					t.Errorf("with a limit of %d, the first 30 runs try %d accidents: %v", limit, len(tried), all)
				}
			}
		})
	}
}

func TestExtrasDelayNoEvidence(t *testing.T) {
	t.Parallel()
	forEachTraffic(t, []string{"orders", "bills", "mails-*"}, func(t *testing.T, b *scenario.Baseline) {
		for _, limit := range []int{9, 18, 27, 29, 30, 31, 60, 200} {
			without, with := New(withoutExtras, b, limit), New(withExtras, b, limit)
			for i, s := range without.Scenarios {
				showsAsMuch := func(other scenario.Scenario) bool {
					lacksOrder := s.Accident.Name == accident.WriteRefused && b.IsFollowed(s.Point) && !b.IsFollowed(other.Point)
					return other.Accident == s.Accident && other.Topic == s.Topic && !lacksOrder
				}
				if s.Topic != "" && !slices.ContainsFunc(with.Scenarios[:i+1], showsAsMuch) {
					t.Fatalf("with a limit of %d, the first %d runs have none like %v: %v", limit, i+1, s, with.Scenarios)
				}
			}
			for _, s := range without.Scenarios {
				with.Include(scenario.InPattern(strings.Replace(s.String(), "#", "_", 1))[0])
				if !slices.Contains(with.Scenarios, s) {
					t.Fatalf("with a limit of %d, %v cannot be replayed", limit, s)
				}
			}
		}
	})
}

func TestExtrasDropNoDefaultRun(t *testing.T) {
	t.Parallel()
	forEachTraffic(t, []string{"orders", "bills"}, func(t *testing.T, b *scenario.Baseline) {
		p := New(withExtras, b, DefaultLimit)
		for _, s := range slices.Concat(New(withoutExtras, b, DefaultLimit).Scenarios, p.Extras) {
			if !slices.Contains(p.Scenarios, s) {
				t.Errorf("the plan lacks %v", s)
			}
		}
	})
}

func TestEachBatchIsRefusedOnce(t *testing.T) {
	t.Parallel()
	forEachTraffic(t, []string{"orders"}, func(t *testing.T, b *scenario.Baseline) {
		p := New(withExtras, b, 1000)
		refusals := map[scenario.Point]int{}
		for _, s := range p.Scenarios {
			if s.Accident.Name == accident.WriteRefused {
				refusals[s.Point]++
			}
		}
		namesPartitions := !b.Scattered["orders"] || len(b.Batches) > 2
		for target, batches := range b.Batches {
			for _, batch := range batches {
				at := scenario.Point{Target: target, Nth: batch.Last}
				if namesPartitions == (target.Partition != accident.AnyPartition) && refusals[at] != 1 {
					t.Errorf("%v is refused in %d runs", at, refusals[at])
				}
			}
		}
		if p.Total != len(p.Scenarios) || len(New(withoutExtras, b, 1000).Refusals) > 0 {
			t.Errorf("the total of %d runs is %d, or a test without Strict has further refusals", len(p.Scenarios), p.Total)
		}
	})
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
	check(Options{Also: []string{"all"}}, true)
	check(Options{Traits: ofCommand, Also: []string{"all"}}, true)
	check(Options{Strict: true, Skip: []string{"pause"}}, true)
	check(Options{Strict: true, Skip: []string{"unnoticed-crash"}}, false)
	for _, part := range []string{"no-leader", "crash-before-write", "crash-before-replication", "crash-before-answer"} {
		check(Options{Strict: true, Skip: []string{part}}, false)
		check(Options{Strict: true, Also: []string{"all"}, Skip: []string{part}}, false)
		check(Options{Also: []string{"unnoticed-crash"}, Skip: []string{part}}, true)
	}
}
