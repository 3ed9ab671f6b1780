package consumers

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"testing"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// consume passes each payment to book until ctx ends.
type consume func(ctx context.Context, addrs []string, protocol string, book func(id []byte)) error

var goLibraries = map[string]consume{"franz-go": withFranzGo, "sarama": withSarama, "kafka-go": withKafkaGo}

// TestBooks is the test of a user in Go.
func TestBooks(t *testing.T) {
	var s shop
	if json.Unmarshal([]byte(os.Getenv(shopEnv)), &s) != nil {
		t.Skip("TestRedelivery runs this one in a process of its own")
	}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		ids := []string{"payment-001", "payment-002"}
		for _, id := range ids {
			c.Produce("payments", 0, minikafka.Values(id)...)
		}
		var booked sync.Map
		total := 0
		book := func(id []byte) {
			if _, isKnown := booked.LoadOrStore(string(id), true); !isKnown || !s.Idempotent {
				total += 100
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ended := make(chan error, 1)
		go func() { ended <- goLibraries[s.Library](ctx, c.Addrs(), s.Protocol, book) }()

		for _, id := range ids {
			c.Wait(id, func() bool {
				_, isBooked := booked.Load(id)
				return isBooked || len(ended) > 0
			})
		}
		cancel()
		if err := <-ended; err != nil || total != 200 {
			t.Errorf("the total is %d (error: %v)", total, err)
		}
	}, minikafka.Topic("payments", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(minikafka.ExploreOptions{Parallel: 32, Skip: s.Skip}))
}

func withFranzGo(ctx context.Context, addrs []string, protocol string, book func([]byte)) error {
	options := []kgo.Opt{kgo.SeedBrokers(addrs...), kgo.ConsumerGroup("books"), kgo.ConsumeTopics("payments")}
	if protocol == newProtocol {
		options = append(options, kgo.ServerSideBalancer())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { book(r.Value) })
	}
	return nil
}

func withSarama(ctx context.Context, addrs []string, _ string, book func([]byte)) error {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group, err := sarama.NewConsumerGroup(addrs, "books", config)
	if err != nil {
		return err
	}
	defer group.Close()
	for ctx.Err() == nil {
		_ = group.Consume(ctx, []string{"payments"}, handler(book)) // The next session begins at the committed offsets.
	}
	return nil
}

type handler func(id []byte)

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (book handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		book(message.Value)
		session.MarkMessage(message, "")
	}
	return nil
}

func withKafkaGo(ctx context.Context, addrs []string, _ string, book func([]byte)) error {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: addrs, GroupID: "books", Topic: "payments"})
	defer reader.Close()
	for ctx.Err() == nil {
		if message, err := reader.FetchMessage(ctx); err == nil {
			book(message.Value)
			_ = reader.CommitMessages(ctx, message) // The next commit includes this one.
		}
	}
	return nil
}
