package losses

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

var runs = flag.Int("runs", 3, "how often TestFaultByHandLosesNothing tries each client with each fault")

// carelessSends return as soon as the leader may have the record. They leave the client open, because its close takes time.
var carelessSends = map[string]func(*testing.T, *minikafka.Cluster) error{
	"sarama": func(t *testing.T, c *minikafka.Cluster) error {
		config := sarama.NewConfig() // It has acks=1.
		config.Producer.Return.Successes = true
		producer, err := sarama.NewSyncProducer(c.Addrs(), config)
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = producer.Close() })
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("a book")})
		return err
	},
	"franz-go": func(t *testing.T, c *minikafka.Cluster) error {
		producer, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
		if err != nil {
			return err
		}
		t.Cleanup(producer.Close)
		return producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("a book")}).FirstErr()
	},
	"kafka-go":             withKafkaGo(kafka.RequireOne),
	"kafka-go with acks=0": withKafkaGo(kafka.RequireNone),
}

func withKafkaGo(acks kafka.RequiredAcks) func(*testing.T, *minikafka.Cluster) error {
	return func(t *testing.T, c *minikafka.Cluster) error {
		transport := &kafka.Transport{}
		writer := &kafka.Writer{Addr: kafka.TCP(c.Addrs()...), Topic: "orders", RequiredAcks: acks, BatchTimeout: time.Millisecond, Transport: transport}
		t.Cleanup(transport.CloseIdleConnections)
		t.Cleanup(func() { _ = writer.Close() })
		return writer.WriteMessages(t.Context(), kafka.Message{Value: []byte("a book")})
	}
}

// A fault that a test calls by hand comes after the replication, so even a careless producer loses nothing by chance.
func TestFaultByHandLosesNothing(t *testing.T) {
	faults := map[string]func(*minikafka.Cluster, *minikafka.Node){
		"Stop":    func(_ *minikafka.Cluster, n *minikafka.Node) { n.Stop() },
		"Crash":   func(_ *minikafka.Cluster, n *minikafka.Node) { n.Crash() },
		"Pause":   func(_ *minikafka.Cluster, n *minikafka.Node) { n.Pause() },
		"Isolate": (*minikafka.Cluster).Isolate,
	}
	for client, send := range carelessSends {
		for name, fault := range faults {
			for run := range *runs {
				t.Run(fmt.Sprintf("%s/%s/%d", client, name, run), func(t *testing.T) {
					t.Parallel()
					c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
					leader := c.Leader("orders", 0)
					if err := send(t, c); err != nil {
						t.Fatal(err)
					}
					fault(c, leader)
					c.Wait("another leader", func() bool { return c.Partition("orders", 0).Leader != leader.ID() })
					if stored := c.WaitLeader("orders", 0).Records("orders", 0); len(stored) != 1 {
						t.Errorf("the next leader has %v", stored)
					}
				})
			}
		}
	}
}
