package explore_test

import (
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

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

// TestBesideAFailure lets another test fail during the first run of a correct one.
func TestBesideAFailure(t *testing.T) {
	kind := os.Getenv(subjectEnv)
	if kind == "" {
		t.Skip("another test runs this one in a process of its own")
	}
	failOther := sync.OnceFunc(func() { t.Run("other", (*testing.T).Fail) })
	t.Run("correct", func(t *testing.T) {
		if kind == "Explore" {
			minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
				failOther()
				reliable(t, c)
			}, minikafka.Topic("orders", 1))
			return
		}
		minikafka.TestProducer(t, "orders", func(c *minikafka.Cluster) (minikafka.Producer, error) {
			failOther()
			client := producer(t, c)
			send := func(m minikafka.Message) {
				m.Done(client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(m.ID)}).FirstErr())
			}
			return minikafka.Producer{Send: send, Close: func() error { client.Close(); return nil }}, nil
		})
	})
}

func TestFailureOfAnotherTestLeavesNoVerdict(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"Explore", "TestProducer"} {
		out, _ := goTest(t, kind, "^TestBesideAFailure$", "-test.failfast")
		if !strings.Contains(out, "--- SKIP: TestBesideAFailure/correct (") || strings.Contains(out, "PASS, after") {
			t.Errorf("%s:\n%s", kind, out)
		}
	}
}
