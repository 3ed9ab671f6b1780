package alias_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

func ignoring(patterns string) func(string) bool {
	return judge.Rules{Ignored: strings.Fields(patterns)}.Ignores
}

func TestIgnoredTopicsStayIgnored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ ignored, first, second, later, want string }{
		"before a random name":      {"metrics", "ab", "cd", "metrics ef", "- *"},
		"in the place of another":   {"metrics", "metrics", "marker", "metrics dead", "- -"},
		"with another number":       {"shard-1", "shard-1", "shard-1", "shard-2", "-"},
		"as another number":         {"shard-2", "shard-1", "shard-1", "shard-2", "-"},
		"pattern without a star":    {"beats-??", "beats-ab", "beats-cd", "beats-ef", "-"},
		"named after its run":       {"beats-without-faults*", "beats-without-faults", "beats-without-faults_01", "beats-pause", "beats-without-faults*"},
		"named after another topic": {"orders-??.DLT", "orders-ab", "orders-cd", "orders-ef orders-ef.DLT", "orders-* -"},
	} {
		later := strings.Fields(c.later)
		set, changed := alias.Learn(ignoring(c.ignored), strings.Fields(c.first), strings.Fields(c.second)).WithRenumbered(later)
		var got []string
		for _, topic := range later {
			got = append(got, cmp.Or(set.Match(later)[topic], "-"))
		}
		if strings.Join(got, " ") != c.want || changed {
			t.Errorf("%s: got %v and %v, want %s", name, got, changed, c.want)
		}
	}
}

func TestMatch(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ first, second, later, want string }{
		"fixed":               {"orders", "orders", "orders", "-"},
		"suffix":              {"orders-ab", "orders-cd", "orders-ef", "orders-*"},
		"uuid":                {"orders-1a-2b-3c", "orders-4d-5e-6f", "orders-7a-8b-9c", "orders-*"},
		"counter":             {"orders1", "orders2", "orders17", "orders*"},
		"time":                {"orders-18-50-01", "orders-18-50-02", "orders-18-51-00", "orders-*"},
		"all random":          {"ab", "cd", "ef", "*"},
		"stem by chance":      {"orders-a1", "orders-a2", "orders-b3", "orders-*"},
		"longer name":         {"run", "run_01", "run-pause", "run*"},
		"beside a fixed one":  {"orders ab", "orders cd", "orders ef", "- *"},
		"other order":         {"ab.orders ab.bills", "cd.orders cd.bills", "ef.bills ef.orders", "*.bills *.orders"},
		"versions":            {"v1-ab v2-ab", "v1-cd v2-cd", "v2-ef v1-ef", "v2-* v1-*"},
		"one within another":  {"orders-dead-ab orders-ab", "orders-dead-cd orders-cd", "orders-ef orders-dead-ef", "orders-* orders-dead-*"},
		"lookalikes":          {"t-ab t-cd", "t-ef t-gh", "t-ij t-kl", "t-* t-*.2"},
		"a stranger is first": {"orders-ab", "orders-cd", "dead-letters orders-ef", "- orders-*"},
		"one more":            {"orders-ab", "orders-cd", "orders-ef orders-gh", "orders-* -"},
		"its dead letters":    {"orders-ab", "orders-cd", "orders-ef orders-ef.DLT", "orders-* orders-*.DLT"},
		"within a fixed one":  {"orders bills-ab", "orders bills-cd", "orders bills-ef orders.DLT", "- bills-* -"},
		"more shared words":   {"eu-orders-ab orders-ab", "eu-orders-cd orders-cd", "eu-orders-ef orders-ef", "eu-orders-* orders-*"},
		"letter by chance":    {"2b5c-b973", "715a-b027", "9f3e-c111", "*"},
		"word by chance":      {"2b5c-44f6", "715a-44f6", "9f3e-4ec0", "*-44f6"},
		"long":                {strings.Repeat("a", 99) + "-ab", strings.Repeat("a", 99) + "-cd", strings.Repeat("a", 99) + "-ef", "*" + strings.Repeat("a", 58) + "-*"},
	} {
		later := strings.Fields(c.later)
		aliases := alias.Learn(ignoring(""), strings.Fields(c.first), strings.Fields(c.second)).Match(later)
		var got []string
		for _, topic := range later {
			got = append(got, cmp.Or(aliases[topic], "-"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestLookalike(t *testing.T) {
	t.Parallel()
	set := alias.Learn(ignoring(""), []string{"orders-ab", "bills-ab", "bills-cd"}, []string{"orders-ef", "bills-ef", "bills-gh"})
	for _, c := range []struct{ topic, used, want string }{
		{"bills-*.2", "orders-* bills-* bills-*.2", "bills-*"},
		{"bills-*.2", "orders-* bills-*.2", ""},
		{"bills-*", "orders-* bills-* bills-*.2", ""},
		{"fixed", "fixed bills-* bills-*.2", ""},
	} {
		if got := set.Lookalike(c.topic, strings.Fields(c.used)); got != c.want {
			t.Errorf("%s among %s: got %q, want %q", c.topic, c.used, got, c.want)
		}
	}
}

func TestNamesThatChangeLater(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ usual, later, want string }{
		"seconds":                    {"orders-1798770000", "orders-1798770001", "orders-*"},
		"date and time":              {"orders_20270101T055959", "orders_20270101T060000", "orders_20270101T*"},
		"only the time":              {"orders 1798770000", "orders 1798770001", "- *"},
		"two clocks":                 {"orders7 bills7", "bills8 orders8", "bills* orders*"},
		"one within another":         {"orders-audit-7 orders-7", "orders-8 orders-audit-8", "orders-* orders-audit-*"},
		"a further topic":            {"retry-1", "retry-1 retry-2", "- -"},
		"dead letters instead":       {"bills-1", "dead-1", "-"},
		"a run that has ended early": {"shard-1 shard-2", "shard-1", "-"},
	} {
		usual, later := strings.Fields(c.usual), strings.Fields(c.later)
		learned, changed := alias.Learn(ignoring(""), usual, usual).WithRenumbered(later)
		replayed := alias.Learn(ignoring(""), usual, usual)
		for known := range strings.FieldsSeq(c.want) {
			replayed = replayed.With(known)
		}
		for _, set := range []alias.Set{learned, replayed} {
			var got []string
			for _, topic := range later {
				got = append(got, cmp.Or(set.Match(later)[topic], "-"))
			}
			if strings.Join(got, " ") != c.want || changed != alias.Is(c.want) {
				t.Errorf("%s: got %v and %v, want %s", name, got, changed, c.want)
			}
		}
	}
}
