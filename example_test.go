package minikafka_test

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/overlap"
)

func Example() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()) // acks=1
	defer producer.Close()

	c.Accept("lost") // Without this call, the loss would fail the test at its end.
	accident := c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
	err := producer.ProduceSync(context.Background(), kgo.StringRecord("a book")).FirstErr()
	fmt.Println("error:", err)

	accident.Wait()
	fmt.Println("records:", c.Records("orders"))
	// Output:
	// error: <nil>
	// records: []
}

// A program that is not a test starts a cluster with New, whose methods return errors.
func ExampleNew() {
	c, err := minikafka.New(minikafka.Brokers(3), minikafka.Topic("orders", 1))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer c.Close()
	offset, err := c.Produce("orders", 0, minikafka.Values("first", "second")...)
	fmt.Println(offset, err)
	records, err := c.Records("orders")
	fmt.Println(records, err)
	// Output:
	// 0 <nil>
	// [partition 0, offset 0: "first" partition 0, offset 1: "second"] <nil>
}

// The broker accepts clients in two places: without a login at the address of Addrs, and with TLS and a login
// at another one. Each listener takes a free port, unless its field Listen names one.
func ExampleListener() {
	twoListeners := func(o *minikafka.Options) {
		o.Listeners = []minikafka.Listener{
			{Name: "INNER", Protocol: minikafka.Plaintext},
			{Name: "OUTER", Protocol: minikafka.SASLSSL},
		}
	}
	c := minikafka.Start(t, twoListeners, minikafka.User("alice", "secret"), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	outer := c.Broker(0).Addrs()["OUTER"]
	login := plain.Auth{User: "alice", Pass: "secret"}.AsMechanism()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(outer), kgo.DialTLSConfig(c.ClientTLS("alice")), kgo.SASL(login))
	defer producer.Close()
	order := &kgo.Record{Topic: "orders", Value: []byte("a book")}
	fmt.Println("error:", producer.ProduceSync(context.Background(), order).FirstErr())
	// Output:
	// error: <nil>
}

// Committed offsets survive the group's coordinator.
func ExampleCluster_Coordinator() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	c.Produce("orders", 0, minikafka.Values("first", "second")...)
	reader, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"))
	defer reader.Close()
	reader.PollRecords(context.Background(), 2)
	_ = reader.CommitUncommittedOffsets(context.Background())
	c.Coordinator("readers").Crash()
	c.Wait("another coordinator", func() bool { return c.Group("readers").Offset("orders", 0) == 2 })
	fmt.Println(c.Group("readers").State)

	// Output: Stable
}

// An error instead of the work: the client sees it, and nothing is stored.
func ExampleCluster_Fault() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Topic: "orders", Error: "NOT_ENOUGH_REPLICAS"})
	err := producer.ProduceSync(context.Background(), kgo.StringRecord("first")).FirstErr()
	fmt.Println(err)
	fmt.Println(len(c.Records("orders", 0)), "records")
	// Output:
	// NOT_ENOUGH_REPLICAS: Messages are rejected since there are fewer in-sync replicas than required.
	// 0 records
}

// An error although the work was done: a client that retries stores its record
// twice, unless it is idempotent.
func ExampleCluster_Fault_afterWork() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "REQUEST_TIMED_OUT", Effect: minikafka.ErrorAfterWork})
	err := producer.ProduceSync(context.Background(), kgo.StringRecord("first")).FirstErr()
	fmt.Println(err, len(c.Records("orders", 0)), "records")
	// Output: <nil> 2 records
}

// A lost response: the client cannot know that the work was done, and retries.
func ExampleCluster_Fault_lostAnswer() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Effect: minikafka.LoseAnswer})
	err := producer.ProduceSync(context.Background(), kgo.StringRecord("first")).FirstErr()
	fmt.Println(err, len(c.Records("orders", 0)), "records")
	// Output: <nil> 2 records
}

// A request that is stuck in the broker until the test lets it go.
func ExampleCluster_Fault_delay() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	h := c.Fault(minikafka.Fault{APIs: []string{"Produce"}, DelayRequest: minikafka.UntilRemoved})
	producer.Produce(context.Background(), kgo.StringRecord("stuck"), nil)
	h.Wait(1)
	c.Produce("orders", 0, minikafka.Values("overtakes")...)
	h.Remove()
	_ = producer.Flush(context.Background())
	for _, r := range c.Records("orders", 0) {
		fmt.Printf("%s\n", r.Value)
	}
	// Output:
	// overtakes
	// stuck
}

// A tenth of all requests fail; which ones follows from the seed.
func ExampleCluster_Fault_probability() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	h := c.Fault(minikafka.Fault{
		APIs: []string{"Produce"}, Error: "NOT_LEADER_OR_FOLLOWER", Count: minikafka.Always, Probability: 0.1, Seed: 7,
	})
	for range 50 {
		_ = producer.ProduceSync(context.Background(), kgo.StringRecord("v"))
	}
	h.Remove()
	fmt.Println(len(c.Records("orders", 0)), "records,", h.Hits() > 0)
	// Output: 50 records, true
}

// A function that changes the response.
func ExampleCluster_Fault_handle() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Handle: func(r *minikafka.FaultedRequest) (kmsg.Response, error) {
		resp, err := r.Work()
		if p, ok := resp.(*kmsg.ProduceResponse); ok {
			p.Topics[0].Partitions[0].BaseOffset = 42
		}
		return resp, err
	}})
	r, err := producer.ProduceSync(context.Background(), kgo.StringRecord("first")).First()
	fmt.Println(r.Offset, err)
	// Output: 42 <nil>
}

// TestMain leaves out what Apache Kafka cannot run, and what cannot skip itself: examples, and tests that fail on purpose.
func TestMain(m *testing.M) {
	overlap.Allow()
	flag.Parse()
	if os.Getenv("MINIKAFKA_ENGINE") == "kafka" {
		unsupported := map[string]string{
			"ExampleNode_PowerOff": "the operating system keeps what a process has written",
			"ExampleNode_Disk":     "the disk of a process cannot be broken",
			"ExampleCluster_Chaos": "only minikafka's own brokers have chaos",
			"TestAdvice":           "only minikafka's own brokers warn of options that do not fit together",
			"TestAcceptLoss":       "processes cannot continue an earlier cluster",
		}
		for name, why := range unsupported {
			fmt.Printf("--- SKIP: %s: %s\n", name, why) //nolint:forbidigo // as tests do
		}
		all := append(slices.Sorted(maps.Keys(unsupported)), strings.Fields(flag.Lookup("test.skip").Value.String())...)
		if err := flag.Set("test.skip", "^("+strings.Join(all, "|")+")$"); err != nil {
			panic(err)
		}
	}
	m.Run()
	for _, cleanup := range slices.Backward(t.cleanups) {
		cleanup()
	}
}
