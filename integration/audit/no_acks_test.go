package audit_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// producersWithoutAcks start a producer with acks=0 that ends with the test. A send may fail, because it races the test.
var producersWithoutAcks = map[string]func(*testing.T, []string) (send func(context.Context) error){
	"franz-go": func(t *testing.T, addrs []string) func(context.Context) error {
		client, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite(), kgo.ProducerLinger(0),
			kgo.MetadataMinAge(10*time.Millisecond), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return func(ctx context.Context) error {
			return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("a book")}).FirstErr()
		}
	},
	"sarama": func(t *testing.T, addrs []string) func(context.Context) error {
		config := sarama.NewConfig()
		config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.NoResponse, true
		config.Producer.Retry.Backoff, config.Metadata.Retry.Backoff = time.Millisecond, time.Millisecond
		config.Metadata.AllowAutoTopicCreation = false
		producer, err := sarama.NewSyncProducer(addrs, config)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = producer.Close() })
		return func(context.Context) error {
			_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("a book")})
			return err
		}
	},
	"kafka-go": func(t *testing.T, addrs []string) func(context.Context) error {
		transport := &kafka.Transport{MetadataTTL: 100 * time.Millisecond}
		t.Cleanup(transport.CloseIdleConnections)
		w := &kafka.Writer{Addr: kafka.TCP(addrs...), Topic: topic, BatchTimeout: time.Millisecond, Transport: transport, MaxAttempts: 1}
		t.Cleanup(func() { _ = w.Close() })
		return func(ctx context.Context) error { return w.WriteMessages(ctx, kafka.Message{Value: []byte("a book")}) }
	},
}

// A test without a fault passes, although records with acks=0 race the creation of their topic, its deletion, and the close.
func TestAcksZeroFailsNoTestWithoutAFault(t *testing.T) {
	t.Parallel()
	for name, start := range producersWithoutAcks {
		for _, isProxied := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s,proxied=%t", name, isProxied), func(t *testing.T) {
				t.Parallel()
				for run := range seed.Sample(200) {
					t.Run(fmt.Sprint(run), func(t *testing.T) { raceAcksZero(t, start, isProxied, run%2 == 0, run%4 < 2) })
				}
			})
		}
	}
}

func raceAcksZero(t *testing.T, start func(*testing.T, []string) func(context.Context) error, isProxied, deletes, closes bool) {
	var sending sync.WaitGroup
	ctx, stop := context.WithCancel(context.Background())
	outer := t
	t.Run("test", func(t *testing.T) { // The producer outlives this test and its cluster.
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.WaitTimeout(time.Minute))
		if isProxied {
			c = minikafka.Connect(t, c.Addrs()...)
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		send := start(outer, c.Addrs())
		sent := make(chan struct{})
		sending.Go(func() {
			for successes := 0; ctx.Err() == nil; time.Sleep(time.Millisecond) { // The pause limits the load.
				if send(ctx) == nil {
					if successes++; successes == 6 {
						close(sent)
					}
				}
			}
		})
		_, err = kadm.NewClient(client).CreateTopic(ctx, 3, 3, nil, topic)
		if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) { // On a busy machine, the client repeats its request.
			t.Fatal(err)
		}
		select {
		case <-sent:
		case <-time.After(time.Minute):
			t.Fatal("timed out waiting for six sends")
		}
		if deletes {
			if _, err := kadm.NewClient(client).DeleteTopic(ctx, topic); err != nil {
				t.Fatal(err)
			}
		}
		if closes {
			c.Close()
		}
	})
	stop()
	sending.Wait()
}
