package failures

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// The tests of users. Each fails, and its text has line numbers of this file.

func saramaDefaults(t *testing.T, skip ...string) {
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		config := sarama.NewConfig()
		config.Producer.Return.Successes = true
		config.Producer.Retry.Max = 100 // so that the text does not depend on how long an election takes
		producer, err := sarama.NewSyncProducer(c.Addrs(), config)
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		for _, id := range []string{"order-001", "order-002", "order-003"} {
			_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(id)})
			c.Sent("orders", id, err)
		}
	}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{Parallel: 8, Skip: skip}))
}

func ignoredError(t *testing.T) {
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		newProducer(t, c).ProduceSync(t.Context(), kgo.StringRecord("order-001"))
		c.Sent("orders", "order-001", nil)
	}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{Also: []string{"write-refused"}, VirtualTime: true}))
}

func kafkaGoDefaults(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	writer := &kafka.Writer{Addr: kafka.TCP(c.Addrs()...), Topic: "orders", BatchTimeout: time.Millisecond}
	defer writer.Close()
	crash := c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
	c.Sent("orders", "order-001", writer.WriteMessages(t.Context(), kafka.Message{Value: []byte("order-001")}))
	crash.Wait()
	c.WaitISR("orders", 0) // The timeline shows the ISR only when the leader has heard of it.
}

func duplicate(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.RequireNoLoss())
	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Effect: minikafka.LoseAnswer})
	newProducer(t, c, kgo.DisableIdempotentWrite()).ProduceSync(t.Context(), kgo.KeyStringRecord("alice", "a book"))
}

func noFlush(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	producer := newProducer(t, c, kgo.ManualFlushing())
	producer.Produce(t.Context(), kgo.StringRecord("order-001"), nil)
	c.Sent("orders", "order-001", producer.Flush(t.Context()))
	producer.Produce(t.Context(), kgo.StringRecord("order-002"), nil)
	c.Sent("orders", "order-002", nil)
}

func newProducer(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.AlwaysRetryEOF())...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
