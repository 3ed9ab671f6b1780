package explore_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

func awaitReceipt(t *testing.T) { <-t.Context().Done() }

func printReceipts(t *testing.T) { <-t.Context().Done() }

// hangsIn returns a test that hangs in the runs whose names match a pattern.
func hangsIn(runs string) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		reliable(t, c)
		if regexp.MustCompile(runs).MatchString(t.Name()) {
			go printReceipts(t)
			awaitReceipt(t)
		}
	}
}

const placesOfHang = `the test was in \S+awaitReceipt \(hangs_test.go:\d+\)\s+from \S+ \(hangs_test.go:\d+\)\s+a goroutine was in \S+printReceipts `

var hangSubjects = map[string]subject{
	"hang after an accident": {test: hangsIn("@"), want: `(?s)Hung: .*` + placesOfHang, once: "awaitReceipt"},
	"hang without faults":    {test: hangsIn(""), want: `(?s)could not tell.*` + placesOfHang},
	"hang in a wait":         {test: waitsFor(time.Hour), want: `the test was in \S+ \(machinery_test.go:\d+\)`},
	"hang after a restart": {
		want: `the test was in \S+awaitReceipt .*\s+from .*(\s+.*goroutine.* in kgo\..*)*\s+(why|fix) `,
		test: func(t *testing.T, c *minikafka.Cluster) {
			reliable(t, c)
			if strings.Contains(t.Name(), "@") {
				leader := c.Leader("orders", 0)
				leader.Crash()
				leader.Restart()
				awaitReceipt(t)
			}
		},
	},
	"hangs that do not recur": {
		test: hangsIn(`crash-before.*_\d+$`), passes: true, once: "awaitReceipt",
		want: `2 of 3 parallel runs hung, but not when repeated alone. In crash-before-\S+:\s+` + placesOfHang,
		options: func(o *minikafka.Options) {
			o.Explore = minikafka.ExploreOptions{Parallel: 4, Runs: 3, Outage: time.Millisecond, Timeout: 15 * time.Second}
		},
	},
}
