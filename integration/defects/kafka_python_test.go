package defects_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/server/faults"
)

// The coordinator of a transaction crashes, and another broker takes over. Then the application commits. The producer cannot
// reach the old coordinator, finds the new one, but has forgotten the commit by then. So the call never returns, and the
// cluster aborts the transaction when it times out.
func TestKafkaPythonForgetsToCommit(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	in, out := start(t, env, "python3", "programs/kafka_python.py", c.Bootstrap())
	fmt.Fprintln(in, "a book")
	out.expect("sent")

	c.TransactionCoordinator("shop").Crash()
	c.TransactionCoordinator("shop")
	out.expect("disconnected")
	fmt.Fprintln(in, "commit")
	c.Wait("the abort", func() bool { return c.Transaction("shop").State == "CompleteAbort" })
	if records := c.Records("orders", 0); len(records) > 0 {
		t.Errorf("the transaction was committed: %v", records)
	}
}

// The cluster aborts a transaction at its timeout. Then the application sends one more record, and commits. The broker refuses
// that record, and the producer recovers with a new epoch. The commit returns normally, although both records are gone.
func TestKafkaPythonCommitsAnAbortedTransaction(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.WaitTimeout(time.Minute))
	in, out := start(t, env, "python3", "programs/kafka_python_timeout.py", c.Bootstrap())
	out.expect("sent")
	c.Wait("the abort", func() bool { return c.Transaction("shop").State == "CompleteAbort" })

	fmt.Fprintln(in, "commit")
	out.expect("committed")
	if records := c.Records("orders"); len(records) > 0 {
		t.Errorf("the transaction was committed: %v", records)
	}
}

// A consumer joins a group again, because it has heard of the partitions of its topic. The last answer comes while the
// application works, and not while it polls. From then on the consumer sends heartbeats, but never reads: it has forgotten
// which partitions it got.
func TestKafkaPythonForgetsItsPartitions(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a book")...)
	c.Fault(faults.Fault{APIs: []string{"SyncGroup"}, Count: faults.Always, DelayAnswer: 600 * time.Millisecond})
	_, out := start(t, env, "python3", "programs/kafka_python_consumer.py", c.Bootstrap())
	for range 8 {
		out.expect("nothing")
	}
	if g := c.Group("billing"); g.State != "Stable" || len(g.Members) != 1 {
		t.Errorf("the group is %s and has %d members", g.State, len(g.Members))
	}
}

// The broker refuses one record of a producer with default settings, because it is too large. The producer fails every later
// record with the same error, and sends none of them.
func TestKafkaPythonStopsAfterARefusal(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1, minikafka.TopicConfig("max.message.bytes", "1000")))
	in, out := start(t, env, "python3", "programs/kafka_python_defaults.py", c.Bootstrap())
	fmt.Fprintln(in, "before")
	out.expect("delivered")
	fmt.Fprintln(in, strings.Repeat("x", 2000))
	out.expect("MessageSizeTooLarge")
	for i := range 3 {
		fmt.Fprintln(in, "after", i)
		out.expect("MessageSizeTooLarge")
	}
}
