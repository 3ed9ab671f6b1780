package explore_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// failFastSubjects run with -failfast.
var failFastSubjects = map[string]subject{
	"fast and careless": {test: careless, want: `(?s)Lost: "order-2".*1 run with an accident.*Only 1 of 24 possible runs were made. This report is partial`},
	"fast and accepting": {test: careless, passes: true, never: "partial", want: `3 runs with an accident each: 1 run lost records`, options: func(o *minikafka.Options) {
		o.Explore.Accept = []string{"lost", "duplicated"}
	}},
	"fast and unsafe": {test: reliable, want: `(?s)Unsafe.*1 run with an accident.*This report is partial`, options: func(o *minikafka.Options) {
		o.Explore.Strict = true
	}},
	"fast and witnessed": {
		test: besideALongOutage(careless), options: withLongOutages, never: "/alone",
		want: `(?s)Lost: "order-2".*This report is partial`,
	},
	"fast and repeated": {
		test: besideALongOutage(dropsAnOrder), options: withLongOutages,
		want: `(?s)Lost: "order-9".*This report is partial.*--- FAIL: \S+/alone`,
	},
	"fast and disturbed": {
		test: disturbed(reliable), options: inParallel, never: "partial",
		want: `(?s)2 were fine.*could not tell: records may have been lost .* but not in its repetition`,
	},
}

func withLongOutages(o *minikafka.Options) {
	o.Explore = minikafka.ExploreOptions{Parallel: 4, Runs: 3, Outage: time.Hour, Timeout: time.Hour}
}

func dropsAnOrder(t *testing.T, c *minikafka.Cluster) {
	reliable(t, c)
	if strings.Contains(t.Name(), "@") {
		c.Sent("orders", "order-9", nil)
	}
}

// besideALongOutage lets only the run with a crash before the replication make a mistake. The others require each send to succeed.
func besideALongOutage(mistaken func(*testing.T, *minikafka.Cluster)) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		if !strings.Contains(t.Name(), "@") || strings.Contains(t.Name(), "crash-before-replication") {
			mistaken(t, c)
			return
		}
		if err := sell(t.Context(), producer(t, c), "order-"); err != nil {
			t.Error("an open run has failed:", err)
		}
	}
}

func TestFailfast(t *testing.T) {
	t.Parallel()
	for name, s := range failFastSubjects {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, passed := goTest(t, name, "^TestSubject$", "-test.failfast")
			hasUnwanted := strings.Contains(out, "an open run has failed") || (s.never != "" && strings.Contains(out, s.never))
			if passed != s.passes || !regexp.MustCompile(s.want).MatchString(out) || hasUnwanted {
				t.Errorf("passed: %v; want %v, %s and no %q in:\n%s", passed, s.passes, s.want, s.never, out)
			}
		})
	}
}
