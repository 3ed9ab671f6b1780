package defects_test

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

var all = flag.Bool("all", false, "also test the frameworks that take minutes to install")

// large installs a list of packages of the explored frameworks, and starts a cluster that waits for a slow program.
func large(t *testing.T, python, list string, options ...minikafka.Option) (c *minikafka.Cluster, env []string) {
	t.Helper()
	if !*all {
		t.Skip("needs -all")
	}
	env = install.RequirementsFor(t, python, "../explore/frameworks/"+list)
	return minikafka.Start(t, append(options, minikafka.Topic("orders", 1), minikafka.WaitTimeout(time.Minute))...), env
}

func isBilled(c *minikafka.Cluster, order string) bool {
	return slices.ContainsFunc(c.Records("bills"), func(r minikafka.Record) bool { return string(r.Value) == order })
}

// A worker with acks_late has received two tasks, and finishes the first. That commits both. If the worker dies
// now, nobody runs the second.
func TestCeleryCommitsPrefetchedTasks(t *testing.T) {
	t.Parallel()
	c, env := large(t, "python3", "queues.txt")
	_, out := start(t, env, "python3", "programs/celery_prefetch.py", c.Bootstrap())
	out.expect("working on 1")

	c.Wait("a task is committed", func() bool { return committed(c) > 0 })
	if offset := committed(c); offset != 2 {
		t.Errorf("%d tasks are committed, not 2", offset)
	}
}

// A pipeline copies a record. The broker refuses the copy, which is too large. The pipeline continues with the next one.
func TestPathwayIgnoresFailedSends(t *testing.T) {
	t.Parallel()
	c, env := large(t, install.PreviousPython, "pathway.txt", minikafka.Topic("bills", 1, minikafka.TopicConfig("max.message.bytes", "1000")))
	c.Produce("orders", 0, minikafka.Values(strings.Repeat("x", 2000))...)
	sent := c.Fault(faults.Fault{APIs: []string{"Produce"}, Topic: "bills", Effect: faults.Observe})
	start(t, env, install.PreviousPython, "programs/pathway_copy.py", c.Bootstrap(), t.TempDir())
	sent.Wait(1)
	c.Produce("orders", 0, minikafka.Values("a pen")...)
	c.Wait("the next order is billed", func() bool { return isBilled(c, "a pen") })

	report := c.Audit()
	t.Log(report)
	if stored, abandoned := len(c.Records("bills")), report.Count(audit.Abandoned); stored != 1 || abandoned != 1 {
		t.Errorf("%d records are stored and %d abandoned, not 1 and 1", stored, abandoned)
	}
}

// A pipeline copies records while the output has too few replicas, so its producer keeps trying. It is killed. The next
// instance continues after those records.
func TestPathwayPassesUnacknowledgedOutput(t *testing.T) {
	t.Parallel()
	c, env := large(t, install.PreviousPython, "pathway.txt", minikafka.Topic("bills", 1))
	command := []string{install.PreviousPython, "programs/pathway_copy.py", c.Bootstrap(), t.TempDir()}
	outage := c.Fault(faults.Fault{APIs: []string{"Produce"}, Topic: "bills", Error: "NOT_ENOUGH_REPLICAS", Count: faults.Always})
	t.Run("first instance", func(t *testing.T) {
		_, out := start(t, env, command...)
		for _, order := range []string{"a book", "a pen", "a lamp"} { // each ends a step of the pipeline's clock
			c.Produce("orders", 0, minikafka.Values(order)...)
			out.expect(order)
		}
	})
	outage.Remove()

	start(t, env, command...)
	c.Produce("orders", 0, minikafka.Values("a desk")...)
	c.Wait("the next order is billed", func() bool { return isBilled(c, "a desk") })
	if isBilled(c, "a book") {
		t.Error("the first order is billed")
	}
}
