package defects_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// withOldPlatformatic runs the test of a fixed defect with an affected release, and with the current one.
func withOldPlatformatic(t *testing.T, test func(t *testing.T, env []string, affected bool)) {
	const release = "@platformatic/kafka@2.15.0"
	t.Run(release, func(t *testing.T) { test(t, install.Node(t, release), true) })
	test(t, install.Node(t), false)
}

// An idempotent producer sends a record that is too large, and at the same time one record to each of two partitions. The
// refused record leaves a gap in the sequence numbers of partition 0. So the broker refuses the next one, but stores that
// of partition 1. The producer sends both again as a new producer, and the second partition has its record twice.
func TestPlatformaticDuplicatesRecords(t *testing.T) {
	t.Parallel()
	withOldPlatformatic(t, duplicatesRecords)
}

func duplicatesRecords(t *testing.T, env []string, affected bool) {
	c := minikafka.Start(t, minikafka.Topic("orders", 2, minikafka.TopicConfig("max.message.bytes", "1000")))
	in, out := start(t, env, "node", "programs/platformatic.js", c.Bootstrap())
	fmt.Fprintln(in, "0:first")
	out.expect("delivered")
	fmt.Fprintf(in, "0:%s\n0:a 1:b\n", strings.Repeat("x", 2000))
	out.expect("MESSAGE_TOO_LARGE")
	out.expect("delivered")

	t.Log(c.Audit())
	want := []string{"b"}
	if affected {
		want = append(want, "b")
	}
	if stored := minikafka.Strings(c.Records("orders", 1)); !slices.Equal(stored, want) {
		t.Errorf("partition 1 has %q, not %q", stored, want)
	}
}

// A replica is not in sync for a moment, so the broker refuses the first of three records. The producer tries again a
// little later, but sends the other two before. The broker refuses them too, as it expects the first one. The producer
// sends them again as a new producer, and all three are stored, in another order.
func TestPlatformaticReordersRecords(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	in, out := start(t, env, "node", "programs/platformatic.js", c.Bootstrap())
	fmt.Fprintln(in, "0:first")
	out.expect("delivered")
	c.Fault(faults.Fault{
		APIs: []string{"Produce"}, Error: "NOT_ENOUGH_REPLICAS",
		DelayRequest: 300 * time.Millisecond, // until the next two are on their way
	})
	fmt.Fprintln(in, "0:a\n0:b\n0:c")
	for range 3 {
		out.expect("delivered")
	}

	report := c.Audit()
	t.Log(report)
	if found := report.Find(audit.Reordered); len(found) != 1 || found[0].Records[0].Value != "a" {
		t.Errorf("want a as reordered; the log has %q", minikafka.Strings(c.Records("orders", 0)))
	}
}

// An idempotent producer sends one record to each of two partitions, which had the same leader until a moment ago. The
// leader stores one and refuses the other. The producer learns who leads now, but sends both records to the leader of the
// first one, again and again. Its call never returns.
func TestPlatformaticNeverFindsTheNewLeader(t *testing.T) {
	t.Parallel()
	withOldPlatformatic(t, neverFindsTheNewLeader)
}

func neverFindsTheNewLeader(t *testing.T, env []string, affected bool) {
	c := minikafka.Start(t, minikafka.Brokers(2),
		minikafka.Topic("orders", 2, minikafka.Replicas(0, 0, 1), minikafka.Replicas(1, 1, 0)))
	c.Broker(1).Shutdown()
	c.Broker(1).Restart()
	c.WaitISR("orders", 1) // and broker 0 still leads both
	in, out := start(t, env, "node", "programs/platformatic.js", c.Bootstrap())
	fmt.Fprintln(in, "0:a 1:b")
	out.expect("delivered")

	c.Elect("orders", 1, false)
	if !affected {
		fmt.Fprintln(in, "0:c 1:d")
		c.Wait("both records of partition 1", func() bool { return len(c.Records("orders", 1)) == 2 })
		return
	}
	wrong := c.Fault(faults.Fault{APIs: []string{"Produce"}, Brokers: []int32{0}, Effect: faults.Observe, Count: 10})
	fmt.Fprintln(in, "0:c 1:d")
	wrong.Wait(10)

	report := c.Audit()
	t.Log(report)
	if abandoned := report.Find(audit.Abandoned); len(abandoned) != 1 || abandoned[0].Records[0].Value != "d" {
		t.Error("the record was stored")
	}
}

// A member of a group reads four partitions, and adds the offsets of its records to a transaction, all at once. Each call
// succeeds, and so does the commit. But only the first offset was sent: the group will read the other records again.
func TestPlatformaticForgetsOffsets(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 4))
	for partition := range int32(4) {
		c.Produce("orders", partition, minikafka.Values("x")...)
	}
	_, out := start(t, env, "node", "programs/platformatic_offsets.js", c.Bootstrap())
	out.expect("committed [ 0, 1, 2, 3 ]")
	c.Wait("the commit to take effect", func() bool { return len(c.Group("shop").Offsets) > 0 })
	if committed := c.Group("shop").Offsets; len(committed) != 1 {
		t.Errorf("%d partitions have a committed offset, not 1", len(committed))
	}
}

// A power cut takes the last record of an idempotent producer. Its next records are refused, because the broker expects
// another sequence number. The producer does not start a new sequence, and so every later record is refused too.
func TestPlatformaticNeverRecovers(t *testing.T) {
	t.Parallel()
	t.Run("1.35.0", func(t *testing.T) {
		sendAfterPowerCut(t, install.Node(t, "@platformatic/kafka@1.35.0"), "OUT_OF_ORDER_SEQUENCE_NUMBER", 3)
	})
	t.Run("current", func(t *testing.T) { sendAfterPowerCut(t, install.Node(t), "delivered", 0) })
}

func sendAfterPowerCut(t *testing.T, env []string, outcome string, abandoned int64) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.Config("log.flush.interval.messages", "2"))
	c.Accept("lost")
	in, out := start(t, env, "node", "programs/platformatic.js", c.Bootstrap())
	for i := range 3 {
		fmt.Fprintf(in, "0:%d\n", i)
		out.expect("delivered")
	}
	c.Broker(0).PowerOff()
	c.Broker(0).Restart()
	for i := range 3 {
		fmt.Fprintf(in, "0:after%d\n", i)
		out.expect(outcome)
	}

	report := c.Audit()
	t.Log(report)
	if lost := report.Count(audit.Lost); lost != 1 || report.Count(audit.Abandoned) != abandoned {
		t.Errorf("%d records were lost and %d abandoned, not 1 and %d", lost, report.Count(audit.Abandoned), abandoned)
	}
}

// A consumer has asked for the end of a partition. After an election it asks again, with the epoch of the old leader. The
// broker refuses that, and the consumer repeats the same request until it has used up all tries. A member of a group does this
// too, when the group rebalances.
func TestPlatformaticAsksWithAnOldEpoch(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	in, out := start(t, env, "node", "programs/platformatic_end.js", c.Bootstrap())
	fmt.Fprintln(in)
	out.expect("the end is 0")

	c.Broker(0).Shutdown()
	c.Broker(0).Restart()
	requests := c.Fault(faults.Fault{APIs: []string{"ListOffsets"}, Effect: faults.Observe, Count: faults.Always})
	fmt.Fprintln(in)
	requests.Wait(20)
}

// A consumer has read three records when the power fails, and they are lost. Four new ones take their offsets before the
// consumer is back. It has forgotten the epoch of the last record that it has read, so the broker cannot notice. The
// consumer continues with the fourth new record.
func TestPlatformaticMissesATruncation(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a", "b", "c")...)
	_, out := start(t, env, "node", "programs/platformatic_consumer.js", c.Bootstrap())
	for _, value := range []string{"a", "b", "c"} {
		out.expect(value)
	}

	c.Broker(0).PowerOff()
	fetches := c.Fault(faults.Fault{APIs: []string{"Fetch"}, Count: faults.Always, DelayRequest: faults.UntilRemoved})
	c.Broker(0).Restart()
	c.Produce("orders", 0, minikafka.Values("d", "e", "f", "g")...)
	t.Logf("The consumer has tried %d fetches meanwhile.", fetches.Hits())
	fetches.Remove()
	out.expect("g")
	// The group shows a commit at once, but the audit learns of it only with the response.
	c.Wait("the audit to see the commit", func() bool { return c.Audit().Count(audit.Skipped) > 0 })

	report := c.Audit()
	t.Log(report)
	if skipped := report.Count(audit.Skipped); skipped != 3 {
		t.Errorf("%d records were skipped, not 3", skipped)
	}
}

// The broker refuses a record of a transaction, because it is too large, and the application aborts the transaction. The
// refused record has left a gap in the sequence numbers, and the producer gets no new epoch. So the broker refuses that
// partition's records in all later transactions.
func TestPlatformaticFailsAllLaterTransactions(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1, minikafka.TopicConfig("max.message.bytes", "1000")))
	in, out := start(t, env, "node", "programs/platformatic_transactions.js", c.Bootstrap())
	fmt.Fprintln(in, "first")
	out.expect("committed")
	fmt.Fprintln(in, strings.Repeat("x", 2000))
	out.expect("MESSAGE_TOO_LARGE")
	for range 3 {
		fmt.Fprintln(in, "a book")
		out.expect("OUT_OF_ORDER_SEQUENCE_NUMBER")
	}

	in, out = start(t, env, "node", "programs/platformatic_transactions.js", c.Bootstrap())
	fmt.Fprintln(in, "a book")
	out.expect("committed") // The second producer gets a new epoch.
}

// Each new producer claims the producer id 0 and the epoch 0. If its transactional id has that producer id, the coordinator takes
// the third claim for a retry of the second, and grants the same epoch again. With another producer id, it refuses the second claim.
func TestPlatformaticClaimsAProducerID(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Accept("lost")
	sendWithNewProducer := func(value, want string, args ...string) {
		in, out := start(t, env, append([]string{"node", "programs/platformatic_transactions.js", c.Bootstrap()}, args...)...)
		fmt.Fprintln(in, value)
		out.expect(want)
	}
	for _, value := range []string{"first", "second", "lost"} {
		sendWithNewProducer(value, "committed", "shop")
	}
	sendWithNewProducer("other", "committed", "depot")
	sendWithNewProducer("refused", "PRODUCER_FENCED", "depot")
	sendWithNewProducer("safe shop", "committed", "shop", "safe")
	sendWithNewProducer("safe depot", "committed", "depot", "safe")

	want := []string{"first", "second", "other", "safe shop", "safe depot"}
	c.Wait("the last commit", func() bool { return slices.Contains(minikafka.Strings(c.Records("orders")), "safe depot") })
	if got := minikafka.Strings(c.Records("orders")); !slices.Equal(got, want) {
		t.Errorf("the log has %q, want %q", got, want)
	}
}

// The coordinator shuts down, and the consumer refreshes its metadata before it next contacts that broker. It then looks for
// the old coordinator in each new metadata, and never asks for the new one.
func TestPlatformaticKeepsAFormerCoordinator(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	old := c.Coordinator("shop")
	in, out := start(t, env, "node", "programs/platformatic_coordinator.js", c.Broker((old.ID()+1)%3).Addr())
	fmt.Fprintln(in, 0)
	out.expect("committed")

	old.Shutdown()
	c.Wait("another coordinator", func() bool { return c.Coordinator("shop").ID() != old.ID() })
	searches := c.Fault(faults.Fault{APIs: []string{"FindCoordinator"}, ClientID: "shop", Effect: faults.Observe, Count: faults.Always})
	fmt.Fprintln(in, 0)
	out.expect("the broker is not available in the current cluster metadata")
	if n := searches.Hits(); n > 0 {
		t.Errorf("the consumer has searched for its coordinator %d times", n)
	}
}
