package defects_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// An idempotent producer sends its first five records to a partition whose new leader has not heard of its election yet.
// That broker refuses four requests, learns that it leads, and stores the fifth. The producer reports all records as
// delivered, but never sends the first four again.
func TestLibrdkafkaLosesRecords(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("other", 1, minikafka.Replicas(0, 0)),
		minikafka.Topic("orders", 1, minikafka.Replicas(0, 1, 0)), minikafka.Config("broker.session.timeout.ms", "9000"))
	c.Broker(1).Shutdown()
	c.Broker(1).Restart()
	c.WaitISR("orders", 0) // and broker 0 still leads
	in, out := start(t, env, "python3", "programs/librdkafka.py", c.Broker(0).Addr())
	fmt.Fprintln(in, "other 0 x")
	c.Wait("the first record", func() bool { return len(c.Records("other", 0)) == 1 })

	c.Cut(c.Controller(), c.Broker(1))
	c.Elect("orders", 0, false)
	c.CreateTopic("later", 1, minikafka.Replicas(0, 0)) // returns when broker 0 knows of the election, too
	// The producer may ask broker 1 who leads, which would name broker 0.
	epoch := c.Partition("orders", 0).LeaderEpoch
	lookups := c.Fault(faults.Fault{APIs: []string{"Metadata"}, Brokers: []int32{1}, Topic: "orders", Count: faults.Always, Handle: func(r *faults.Request) (kmsg.Response, error) {
		answer, err := r.Work()
		if m, is := answer.(*kmsg.MetadataResponse); is {
			m.Topics[0].Partitions[0].Leader, m.Topics[0].Partitions[0].LeaderEpoch = 1, epoch
		}
		return answer, err
	}})
	produce := faults.Fault{APIs: []string{"Produce"}, Brokers: []int32{1}}
	first, fifth := produce, produce
	first.DelayRequest = time.Second // until the next four are on their way
	fifth.Skip, fifth.DelayRequest = 4, faults.UntilRemoved
	c.Fault(first)
	held := c.Fault(fifth)
	fmt.Fprintln(in, "orders 0 0\norders 0 1\norders 0 2\norders 0 3\norders 0 4")
	held.Wait(1)
	c.Heal()
	c.WaitLeader("orders", 0)
	held.Remove()
	in.Close()
	for range 6 {
		out.expect("delivered")
	}

	report := c.Audit()
	t.Log(report)
	t.Logf("The producer has asked broker 1 for the leader %d times.", lookups.Hits()) // That may be 0.
	if abandoned := report.Count(audit.Abandoned); abandoned != 4 {
		t.Errorf("%d records were abandoned, not 4", abandoned)
	}
}

// Partition 0 refuses a record of an idempotent producer, while an answer of partition 1 is lost. The producer starts a
// new epoch because of the first, and sends the other record again with it. So the broker cannot know it, and stores it
// twice.
func TestLibrdkafkaDuplicatesRecords(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Brokers(2),
		minikafka.Topic("orders", 2, minikafka.Replicas(0, 0), minikafka.Replicas(1, 1)))
	in, out := start(t, env, "python3", "programs/librdkafka.py", c.Bootstrap())
	fmt.Fprintln(in, "orders 0 a\norders 1 x")
	c.Wait("the first records", func() bool { return len(c.Records("orders", 0, 1)) == 2 })

	lost := c.Fault(faults.Fault{APIs: []string{"Produce"}, Partitions: []int32{1}, Effect: faults.LoseAnswer})
	c.Fault(faults.Fault{
		APIs: []string{"Produce"}, Partitions: []int32{0}, Error: "NOT_LEADER_OR_FOLLOWER",
		DelayRequest: 300 * time.Millisecond, // until the next two are on their way
	})
	fmt.Fprintln(in, "orders 1 y")
	lost.Wait(1)
	fmt.Fprintln(in, "orders 0 b\norders 0 c\norders 0 d")
	in.Close()
	for range 6 {
		out.expect("delivered")
	}

	report := c.Audit()
	t.Log(report)
	if found := report.Duplicated(); len(found) != 1 || found[0].Records[0].Value != "y" {
		t.Error("the record was not duplicated")
	}
}

// The coordinator of a group moves just when a new member asks for the committed offset of its partition. The member finds
// the new coordinator, but never asks again. It reads nothing until the application subscribes once more.
func TestLibrdkafkaNeverStartsToRead(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a book")...)
	c.Fault(faults.Fault{APIs: []string{"OffsetFetch"}, Error: "NOT_COORDINATOR"})
	_, out := start(t, env, "python3", "programs/librdkafka_consumer.py", c.Bootstrap())
	out.expect("Not coordinator")
	out.expect("nothing")
	out.expect("a book")
}

// A topic is deleted after a change of leader, and created again with another leader. Its leader epoch begins at 0 again, so
// the producer takes the new metadata for stale, and keeps asking the old leader.
func TestLibrdkafkaMissesARecreatedTopic(t *testing.T) {
	t.Parallel()
	env := install.Python(t)
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)),
		minikafka.Config("auto.create.topics.enable", "false"))
	c.MoveLeader("orders", 0, 1)
	in, _ := start(t, env, "python3", "programs/librdkafka.py", c.Bootstrap())
	fmt.Fprintln(in, "orders 0 a")
	c.Wait("the first record", func() bool { return len(c.Records("orders", 0)) == 1 })

	c.DeleteTopic("orders")
	c.CreateTopic("orders", 1, minikafka.Replicas(0, 0, 1))
	old := c.Fault(faults.Fault{APIs: []string{"Produce"}, Brokers: []int32{1}, Effect: faults.Observe, Count: 5})
	fmt.Fprintln(in, "orders 0 b")
	old.Wait(5)
	t.Log(c.Audit())
	if stored := c.Records("orders"); len(stored) > 0 {
		t.Errorf("the new topic has %v", stored)
	}
}
