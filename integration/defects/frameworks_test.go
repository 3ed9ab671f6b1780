package defects_test

import (
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// frameworks lists the frameworks for Python, and all that they need.
const frameworks = "../explore/frameworks/requirements.txt"

// A dataflow copies a record. The broker refuses the copy, which is too large. The dataflow ends without an error.
func TestBytewaxIgnoresFailedSends(t *testing.T) {
	t.Parallel()
	env := install.RequirementsFor(t, install.OldPython, "../explore/frameworks/bytewax.txt")
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.Topic("bills", 1, minikafka.TopicConfig("max.message.bytes", "1000")))
	c.Produce("orders", 0, minikafka.Values(strings.Repeat("x", 2000))...)
	_, out := start(t, env, install.OldPython, "programs/bytewax_copy.py", c.Bootstrap())
	out.expect("finished")

	report := c.Audit()
	t.Log(report)
	if stored, abandoned := len(c.Records("bills")), report.Count(audit.Abandoned); stored != 0 || abandoned != 1 {
		t.Errorf("%d records are stored and %d abandoned, not 0 and 1", stored, abandoned)
	}
}

// An agent with exactly_once copies a record. Its transaction cannot commit, but the copy can be read already. If the worker
// dies now, the next one copies the record again.
func TestFaustWritesOutsideItsTransaction(t *testing.T) {
	t.Parallel()
	env := install.RequirementsFor(t, install.PreviousPython, frameworks)
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.Topic("bills", 1), minikafka.WaitTimeout(time.Minute)) // Faust starts slowly
	c.Produce("orders", 0, minikafka.Values("a book")...)
	commit := c.Fault(faults.Fault{APIs: []string{"EndTxn"}, DelayRequest: faults.UntilRemoved, Count: faults.Always})
	start(t, env, install.PreviousPython, "programs/faust_copy.py", c.Bootstrap(), t.TempDir())
	commit.Wait(1)

	if bills, offset := len(c.Records("bills")), committed(c); bills != 1 || offset != 0 {
		t.Errorf("%d bills and %d orders are committed, not 1 and 0", bills, offset)
	}
}

// A stream with manual commits works on a record when its group rebalances. The listener commits that record. If the handler
// fails now, or the process dies, nobody gets the record again.
func TestKstreamsCommitsTheRecordInHand(t *testing.T) {
	t.Parallel()
	env := install.RequirementsFor(t, install.PreviousPython, frameworks)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a book")...)
	_, out := start(t, env, install.PreviousPython, "programs/kstreams_listener.py", c.Bootstrap())
	out.expect("working")

	joined := c.Fault(faults.Fault{APIs: []string{"JoinGroup"}, Effect: faults.Observe})
	c.Fault(faults.Fault{APIs: []string{"Heartbeat"}, Error: "REBALANCE_IN_PROGRESS"})
	joined.Wait(1)
	if offset := committed(c); offset != 1 {
		t.Errorf("%d orders are committed, not 1", offset)
	}
}

// The engine is stopped while a handler works. It waits for the handler, but has closed the producer before. The handler's
// send fails, and its record is committed.
func TestKstreamsClosesItsProducerFirst(t *testing.T) {
	t.Parallel()
	env := install.RequirementsFor(t, install.PreviousPython, frameworks)
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.Topic("bills", 1))
	c.Produce("orders", 0, minikafka.Values("a book", "a pen")...)
	_, out := start(t, env, install.PreviousPython, "programs/kstreams_stop.py", c.Bootstrap())
	out.expect("ProducerClosed")

	c.Wait("both orders are committed", func() bool { return committed(c) == 2 })
	if bills := len(c.Records("bills")); bills != 1 {
		t.Errorf("%d bills are stored, not 1", bills)
	}
}

// committed returns how many orders the group billing has committed.
func committed(c *minikafka.Cluster) int64 { return max(0, c.Group("billing").Offset("orders", 0)) }
