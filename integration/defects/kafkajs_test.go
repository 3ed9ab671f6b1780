package defects_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// An idempotent producer sends one record to each of two partitions. Partition 0 is stored. The broker that led partition 1
// refuses the other record, because the leader of partition 0 now leads both. That one has already answered, so the
// producer never sends it the record, and reports both as delivered.
func TestKafkajsLosesRecords(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Brokers(2),
		minikafka.Topic("orders", 2, minikafka.Replicas(0, 0, 1), minikafka.Replicas(1, 0, 1)))
	c.Broker(0).Shutdown()
	c.Broker(0).Restart()
	c.WaitISR("orders", 0)
	c.WaitISR("orders", 1)
	c.Elect("orders", 0, false) // and broker 1 leads partition 1
	in, out := start(t, env, "node", "programs/kafkajs.js", c.Bootstrap())
	fmt.Fprintln(in, "0:a 1:b")
	out.expect("delivered")

	c.Elect("orders", 1, false)
	fmt.Fprintln(in, "0:c 1:d")
	out.expect("delivered")

	report := c.Audit()
	t.Log(report)
	if abandoned := report.Find(audit.Abandoned); len(abandoned) != 1 || abandoned[0].Records[0].Value != "d" {
		t.Error("the record was stored")
	}
}

// The connection breaks while a transaction commits. The commit has succeeded, but the producer does not know. It can
// neither commit again nor abort, and never starts another transaction.
func TestKafkajsNeverStartsATransactionAgain(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	in, out := start(t, env, "node", "programs/kafkajs_transactions.js", c.Bootstrap())
	fmt.Fprintln(in, "before")
	out.expect("committed")
	c.Fault(faults.Fault{APIs: []string{"EndTxn"}, Effect: faults.LoseAnswer})
	fmt.Fprintln(in, "during")
	out.expect("Cannot continue to use transaction")
	for i := range 3 {
		fmt.Fprintln(in, "after", i)
		out.expect(`Cannot call "beginTransaction" in state "COMMITTING"`)
	}
}

// The leader of partition 0 crashes before it answers, and the leader of partition 1 takes over. The producer takes back
// the sequence number, and does not send the record again. So the broker takes the next one for a resend. The audit
// blames the client, and its remedy helps.
func TestKafkajsLosesTheNextRecord(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	for calls, want := range map[string]int64{"0:a 1:b\n0:c 1:d\n": 1, "0:a\n1:b\n0:c\n1:d\n": 0} {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Config("replica.lag.time.max.ms", "600000"),
			minikafka.Topic("orders", 2, minikafka.Replicas(0, 0, 1), minikafka.Replicas(1, 1, 0)))
		c.Accept("lost")
		in, out := start(t, env, "node", "programs/kafkajs.js", c.Bootstrap())
		c.Accident(minikafka.CrashBeforeAnswer, "orders", 0)
		for call := range strings.Lines(calls) {
			fmt.Fprint(in, call)
			out.expect("delivered")
		}
		r := c.Audit()
		if r.Count(audit.Lost) != want || len(c.Records("orders")) != 4-int(want) || want > 0 && !strings.Contains(r.Findings[0].Remedy, "each partition") {
			t.Errorf("the calls %q should lose %d records:\n%v", calls, want, r)
		}
	}
}

// One call sends a record to each of two partitions. One record is too large, so the call fails, but the other one is stored. The
// next record gets the same sequence number. So the broker takes it for a repetition of the stored one, and the producer
// reports it as delivered.
func TestKafkajsReusesSequenceNumbers(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 2, minikafka.TopicConfig("max.message.bytes", "1000")))
	c.Accept("lost")
	in, out := start(t, env, "node", "programs/kafkajs.js", c.Bootstrap())
	fmt.Fprintf(in, "0:%s 1:a\n", strings.Repeat("x", 2000))
	out.expect("larger than the max message size")
	fmt.Fprintln(in, "1:b")
	out.expect("delivered")
	if stored := minikafka.Strings(c.Records("orders", 1)); !slices.Equal(stored, []string{"a"}) {
		t.Errorf("partition 1 has %q, not only a", stored)
	}
	if lost := c.Audit().Find(audit.Lost); len(lost) != 1 || lost[0].Records[0].Value != "b" || !strings.Contains(lost[0].Cause, "defect in the client") {
		t.Errorf("the audit calls lost: %+v", lost)
	} else if !strings.Contains(lost[0].Remedy, "one call for each partition") {
		t.Errorf("the remedy is %q", lost[0].Remedy)
	}
}

// An idempotent producer sends single records without keys, and awaits each. The response to the first is lost. The producer
// takes back the sequence number, and chooses the other partition for its retry, so the record is stored twice. The next record
// goes to the first partition with the same number, and the broker takes it for a resend.
func TestKafkajsLosesARecordWithoutAKey(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	for partition, want := range map[string][]string{"any": {"a", "a"}, "0": {"a", "b"}} {
		t.Run("partition-"+partition, func(t *testing.T) {
			c := minikafka.Start(t, minikafka.Topic("orders", 2))
			c.Accept("lost")
			in, out := start(t, env, "node", "programs/kafkajs.js", c.Bootstrap())
			c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.LoseAnswer})
			for _, value := range []string{"a", "b"} {
				fmt.Fprintf(in, "%s:%s\n", partition, value)
				out.expect("delivered")
			}
			if stored := minikafka.Strings(c.Records("orders")); !slices.Equal(stored, want) {
				t.Errorf("the topic has %q, want %q:\n%v", stored, want, c.Audit())
			}
		})
	}
}

// A leader hangs, and another one is elected. A timeout does not make the producer refresh its metadata, so it sends
// each retry to the broker that hangs.
func TestKafkajsStaysWithAHungLeader(t *testing.T) {
	t.Parallel()
	env := append(install.Node(t), "TIMEOUT_MS=3000", "RETRIES=2")
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)))
	in, out := start(t, env, "node", "programs/kafkajs.js", c.Broker(1).Addr())
	fmt.Fprintln(in, "0:a")
	out.expect("delivered")

	c.Broker(0).Pause()
	c.WaitISR("orders", 0, 1)
	fmt.Fprintln(in, "0:b")
	out.expect("Request Produce(key: 0, version: 7) timed out")
	t.Log(c.Audit())
}

// A broker crashes, so the consumer stops its fetchers to start one for each remaining broker. It is disconnected meanwhile.
// The new fetchers start all the same, and each of their fetches returns at once.
func TestKafkajsBlocksTheEventLoop(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0)),
		minikafka.Config("offsets.topic.num.partitions", "1"))
	c.Produce("orders", 0, minikafka.Values("a")...)
	_, out := start(t, env, "node", "programs/kafkajs_consumer.js", c.Broker(0).Addr())
	out.expect("a")

	// The crash of a broker in use would first cause an error, after which the consumer notices the disconnect.
	idle := int32(1)
	if c.Coordinator("readers").ID() == 1 {
		idle = 2
	}
	c.Broker(idle).Crash()
	out.expect("the event loop is blocked")
}

// The coordinator closes the connection of a heartbeat, and then responds to a fetch that was waiting. The consumer queues that
// batch just as its worker ends, and waits for ever until the batch is processed. It sends no more heartbeats, and reports no error.
func TestKafkajsLosesAWakeUp(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 2, minikafka.Replicas(0, 0), minikafka.Replicas(1, 1)))
	coordinator := c.Coordinator("readers")
	c.Produce("orders", 0, minikafka.Values("a book")...)
	in, out := start(t, env, "node", "programs/kafkajs_wakeup.js", c.Bootstrap())
	out.expect("a book")

	fetch := c.Fault(faults.Fault{APIs: []string{"Fetch"}, Brokers: []int32{coordinator.ID()}, DelayRequest: faults.UntilRemoved})
	fetch.Wait(1)
	c.Fault(faults.Fault{APIs: []string{"Heartbeat"}, Effect: faults.LoseAnswer})
	out.expect("closed connection")
	fetch.Remove()
	out.expect("Stopping fetchers")

	c.Wait("the member's session to end", func() bool { return len(c.Group("readers").Members) == 0 })
	fmt.Fprintln(in)
	out.expect("still running") // The fetchers have not stopped.
}

// For each record of a call, the producer copies the list of all earlier records of that partition.
func TestKafkajsStallsInALargeSend(t *testing.T) {
	t.Parallel()
	env := install.Node(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	in, out := start(t, env, "node", "programs/kafkajs_large_send.js", c.Bootstrap())
	for _, records := range []int{400, 4000} {
		fmt.Fprintln(in, records)
		out.expect(fmt.Sprintf("about %d times", records/2))
	}
}
