package explore_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

func inParallel(o *minikafka.Options) {
	o.Explore = minikafka.ExploreOptions{Parallel: 4, Runs: 2, Outage: time.Millisecond}
}

func countInNilMap() {
	var failures map[string]int
	failures["orders"]++ //nolint:staticcheck // It is meant to panic.
}

// waitsFor returns a test that waits for some virtual time after its accident.
func waitsFor(d time.Duration) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		reliable(t, c)
		begun := time.Now()
		c.Wait("the bill", func() bool { return !strings.Contains(t.Name(), "@") || time.Since(begun) > d })
	}
}

// disturbed loses its record in a run that overlaps with others, as if it had gone to their cluster.
func disturbed(test func(*testing.T, *minikafka.Cluster)) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		if strings.Contains(t.Name(), "@") && !strings.Contains(t.Name(), "/alone") {
			c.Sent("orders", "order-9", nil)
		}
		test(t, c)
	}
}

// machinerySubjects show that only the code under test decides the result.
var machinerySubjects = map[string]subject{
	"refused sends": {want: `the sends fail without faults. .*INVALID_TIMESTAMP`, test: func(t *testing.T, c *minikafka.Cluster) {
		tomorrow := &kgo.Record{Value: []byte("order-0"), Timestamp: time.Now().Add(24 * time.Hour)}
		c.Sent("orders", "order-0", producer(t, c).ProduceSync(t.Context(), tomorrow).FirstErr())
	}},
	"refused sends without a call": {want: `the sends fail without faults. .*INVALID_TIMESTAMP`, test: func(t *testing.T, c *minikafka.Cluster) {
		producer(t, c).ProduceSync(t.Context(), &kgo.Record{Timestamp: time.Now().Add(24 * time.Hour)})
	}},
	"refused sends beside input": {want: `the sends fail without faults. .*INVALID_TIMESTAMP`, test: func(t *testing.T, c *minikafka.Cluster) {
		c.Produce("orders", 0, minikafka.Values("order-0")...)
		producer(t, c).ProduceSync(t.Context(), &kgo.Record{Timestamp: time.Now().Add(24 * time.Hour)})
	}},
	"closed after it connects": {test: closeUnflushed, want: `the first error was "client closed"\s+fix +Flush each producer`},
	"closed before it connects": {want: `(?s)Lost: "order-0".*without a flush.*No client has connected.*dialer`, test: func(_ *testing.T, c *minikafka.Cluster) {
		c.Sent("orders", "order-0", nil)
	}},
	"skipped for -short": {want: "To skip the whole exploration", test: func(t *testing.T, _ *minikafka.Cluster) { t.Skip() }},

	"nil map after an accident": {
		want: `(?s)Panic: assignment to entry in nil map\s+when +the leader.*2 more runs.*countInNilMap.*replay .*crash-before-replication@.*3 runs with`,
		once: "countInNilMap",
		test: func(t *testing.T, c *minikafka.Cluster) {
			reliable(t, c)
			if strings.Contains(t.Name(), "@") {
				countInNilMap()
			}
		},
	},
	"nil map without faults": {want: `nil map\s+when +there is no fault`, once: "countInNilMap", test: func(*testing.T, *minikafka.Cluster) { countInNilMap() }},

	"long wait":           {test: waitsFor(45 * time.Second), passes: true, want: "3 were fine"},
	"endless wait":        {test: waitsFor(time.Hour), want: "(?s)timed out waiting for the bill.*3 hung"},
	"wait with a timeout": {test: waitsFor(45 * time.Second), options: minikafka.WaitTimeout(30 * time.Second), want: "3 failed the check"},
	"hang that ignores its context": {
		options: func(o *minikafka.Options) {
			o.WaitTimeout = time.Hour
			o.Explore.Timeout = 10 * time.Minute
		},
		want: "the cluster has closed after 11m",
		test: func(_ *testing.T, c *minikafka.Cluster) {
			begun := time.Now()
			_ = c.Unchecked().Wait("nothing", func() bool { return false })
			fmt.Fprintln(os.Stderr, "the cluster has closed after", time.Since(begun))
		},
	},
	"long virtual outage": {test: reliable, passes: true, want: "1 was fine", options: func(o *minikafka.Options) {
		o.Explore.Outage = time.Hour
		o.Explore.Runs = 1
	}},

	"parallel":             {test: careless, options: inParallel, want: `(?s)1 run lost records, 1 run duplicated records\. Tried[^\n]*\s+Checked.*FAIL: \S+/alone`},
	"parallel and virtual": {test: reliable, passes: true, once: "One run at a time: Parallel has no effect", options: func(o *minikafka.Options) { o.Explore.Parallel = 2 }},
	"disturbed": {
		test: disturbed(reliable), options: inParallel, once: "only beside other runs",
		want: `(?s)2 were fine.*could not tell: records may have been lost .* but not in its repetition. Lost: "order-9".*leave out the option Parallel`,
	},
	"disturbed and careless": {
		test: disturbed(careless), options: inParallel, want: "1 run lost records, 1 run duplicated records", once: "only beside other runs",
	},
	"error that does not recur": {
		options: onlyWith("leader-moves", minikafka.ExploreOptions{}, func(o *minikafka.Options) {
			o.Explore.VirtualTime = false
			o.Explore.Parallel = 4
			o.Explore.Outage = time.Millisecond
		}),
		passes: true, want: `Undelivered: "order-1" in orders. The run leader-moves@orders/0#1 had this finding only beside`, once: "=== RUN   TestSubject/leader-moves@orders/0_1/alone",
		test: func(t *testing.T, c *minikafka.Cluster) {
			reliable(t, c)
			if strings.HasSuffix(t.Name(), "_1") {
				c.Sent("orders", "order-1", os.ErrDeadlineExceeded)
			}
		},
	},
	"loss that does not recur": {options: inParallel, want: "1 run lost records, 1 was fine", test: func(t *testing.T, c *minikafka.Cluster) {
		if strings.Contains(t.Name(), "/alone") {
			_ = sell(t.Context(), producer(t, c), "order-")
		} else {
			careless(t, c)
		}
	}},
	"brokers in the environment": {options: inParallel, passes: true, once: "the environment variable SHOP_BROKERS", test: func(t *testing.T, c *minikafka.Cluster) {
		t.Setenv("SHOP_BROKERS", c.Bootstrap())
		reliable(t, c)
	}},
}

// Each pattern leaves out the name "without-faults".
func TestChosenRunsGetTheirRunsWithoutFaults(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{
		`-test.run=^TestSubject$/^pause@orders$/^0_1$`,
		`-test.run=^\QTestSubject\E$/^\Qpause@orders\E$/^\Q0_1\E$`,
		`-test.run=TestNothing/a|TestSubject/(pause|no-leader)@\w+/._[^2]$`,
		`-test.skip=TestSubject/without-faults|TestSubject/crash`,
	} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			out, passed := goTest(t, "just enough runs", "^TestSubject$", flag)
			if !passed || !regexp.MustCompile(`--- PASS: TestSubject/pause@orders/0_1 `).MatchString(out) {
				t.Errorf("passed: %v\n%s", passed, out)
			}
		})
	}
}
