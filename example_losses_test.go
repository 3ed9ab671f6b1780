package minikafka_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// A producer without retries gives up while its partition has no leader.
func ExampleCluster_Accident() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	accident := c.Accident(minikafka.NoLeader, "orders", 0, minikafka.Outage(time.Minute))
	err := producer.ProduceSync(context.Background(), kgo.StringRecord("order-001")).FirstErr()
	accident.End()

	fmt.Println("failed:", err != nil)
	fmt.Println("records:", c.Records("orders"))
	// Output:
	// failed: true
	// records: []
}

// Sent finds a loss that no broker can see: the code reports a success, but closes its producer without a flush.
func ExampleCluster_Sent() {
	c := minikafka.Start(t, minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.ManualFlushing())

	producer.Produce(context.Background(), kgo.StringRecord("order-001"), nil)
	c.Sent("orders", "order-001", nil)
	producer.Close()

	c.Accept("lost") // Without this call, the loss would fail the test at its end.
	fmt.Println("lost:", len(c.Audit().Lost()))
	// Output: lost: 1
}

// A producer without idempotence stores its record twice if the leader crashes before it responds.
func ExampleCluster_Audit() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
	defer producer.Close()

	c.Accident(minikafka.CrashBeforeAnswer, "orders", 0)
	err := producer.ProduceSync(context.Background(), kgo.StringRecord("order-001")).FirstErr()

	report := c.Audit() // Print the report to see the cause and the fix.
	fmt.Println("error:", err, "lost:", len(report.Lost()), "duplicated:", len(report.Duplicated()))
	// Output: error: <nil> lost: 0 duplicated: 1
}

// A strict test runs a producer through each accident. It fails with acks=1, too few retries or no idempotence.
func ExampleExplore() {
	_ = func(t *testing.T) { // In your code, this line is: func TestOrders(t *testing.T) {
		x := minikafka.ExploreOptions{Strict: true, Parallel: 32}
		minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
			producer, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"))
			if err != nil {
				t.Fatal(err)
			}
			defer producer.Close()
			for _, id := range []string{"order-001", "order-002"} {
				c.Sent("orders", id, producer.ProduceSync(t.Context(), kgo.StringRecord(id)).FirstErr())
			}
		}, minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
	}
}
