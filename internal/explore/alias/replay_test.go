package alias_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

func oneOf(random *rand.Rand, choices ...string) string { return choices[random.IntN(len(choices))] }

// randomNaming returns how a test names its two topics in a run that begins at some time.
func randomNaming(random *rand.Rand) func(time.Time) []string {
	parts := []string{"TOPIC", "PART"}
	for range random.IntN(3) {
		parts = append(parts, oneOf(random, "taxi", "v1", "eu", "7", "PART"))
	}
	random.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	template := oneOf(random, "", ".", "_", strings.Repeat("Long", 20)+"-") + parts[0]
	for _, part := range parts[1:] {
		template += oneOf(random, ".", ".", "-", "_", "..", "...", "-.", ".-") + part
	}
	layout := oneOf(random, "unix", "random", "15-04-05Z", "2006-01-02T15-04-05Z", "20060102T150405", "15.04.05", "run150405", "15h04m05s")
	return func(now time.Time) []string {
		part := now.Format(layout)
		switch layout {
		case "unix":
			part = fmt.Sprint(now.Unix())
		case "random": // Two runs often share its second word.
			part = fmt.Sprintf("%x-4%x", random.Uint64(), random.IntN(16))
		}
		name := strings.ReplaceAll(template, "PART", part)
		return []string{strings.ReplaceAll(name, "TOPIC", "rides"), strings.ReplaceAll(name, "TOPIC", "fares")}
	}
}

func TestEachSpellingCanBeReplayed(t *testing.T) {
	t.Parallel()
	random := seed.Rand(t)
	for range 500 {
		topicsAt := randomNaming(random)
		// The clock may or may not advance between the two runs.
		learn := func() (alias.Set, []string, time.Time) {
			now := time.Unix(1798770000+random.Int64N(1e8), 0).UTC()
			first := topicsAt(now)
			return alias.Learn(ignoring(""), first, topicsAt(now.Add(time.Duration(random.IntN(2))*time.Second))), first, now
		}
		explored, topics, _ := learn()
		for i, name := range topics {
			if known, has := explored.Match(topics)[name]; has {
				name = known
			}
			printed := alias.InRun(name)
			replay, _, now := learn()
			later := topicsAt(now.Add(time.Minute))
			replay, _ = replay.With(alias.FromRun(printed)).WithRenumbered(later)
			if got := replay.Match(later); alias.InRun(got[later[i]]) != printed || got[later[0]] == got[later[1]] {
				t.Fatalf("the replay of %s names %s, but has the aliases %v", topics[i], printed, got)
			}
		}
	}
}

func TestStarsKeepTheirPlaceBetweenDots(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"*", "a.b", "a..b", "taxi.rides.*", "*.rides", "taxi.*.rides", "taxi*.rides", "a.*-b", "a.*.b.*", "a.*.2"} {
		if got := alias.FromRun(alias.InRun(name)); got != name {
			t.Errorf("%s is read back as %s", name, got)
		}
	}
}

func TestTopicOfAReplay(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, topics, want string }{
		{"orders-*", "orders orders-v1 orders-dead-120000 orders-12-00-00Z", "orders-12-00-00Z"},
		{"orders-*", "orders-v1-120000 orders-120000", "orders-120000"},
		{"orders-v2-*", "orders-v1-120000 orders-v2-120000", "orders-v2-120000"},
		{"shard-*.2", "shard-1-120000 shard-2-120000", "shard-2-120000"},
		{"shard-*.3", "shard-1-120000 shard-2-120000", ""},
		{"shard-2-115959", "shard-1-120000 shard-2-120000", "shard-2-120000"},
		{"orders-115959", "orders-120000", "orders-120000"},
		{"orders-19999", "orders-20000", "orders-20000"},
		{"orders-v1-2025", "orders-v1-2024", ""},
		{"orders-v2-115959", "orders-v1-120000", ""},
		{"shard-12-115959", "shard-10-120000 shard-11-120000", ""},
		{"shard-12-115959", "shard-10-120000 shard-11-120000 shard-12-120000", "shard-12-120000"},
		{"orders-v2-*", "orders-v1-120000", ""},
		{"orders-*", "orders-v1 orders-dead-120000", ""},
		{"*", "orders-120000", ""},
		{"orders-120000", "orders-120000 orders-120001", ""},
		{"shop-bills-*", "shop-orders-120000 shop-bills", ""},
	} {
		topics, got := strings.Fields(c.topics), ""
		for topic := range alias.Learn(ignoring(""), topics, topics).With(c.name).Match(topics) {
			got += topic
		}
		if got != c.want {
			t.Errorf("%s among %s: got %q, want %q", c.name, c.topics, got, c.want)
		}
	}
}

func TestStaleReplayTakesNoOtherRandomTopic(t *testing.T) {
	t.Parallel()
	set := alias.Learn(ignoring(""), []string{"orders-dead-x7f3", "bills-v1-x7f3"}, []string{"orders-dead-9k2q", "bills-v1-9k2q"})
	for _, name := range []string{"orders-*", "bills-*", "bills-v2-*", "*"} {
		if set.With(name).Has(name) {
			t.Errorf("%s has got a topic", name)
		}
	}
}
