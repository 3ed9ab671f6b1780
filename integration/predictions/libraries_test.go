package predictions

import (
	"cmp"
	"context"
	"testing"
	"time"

	ibm "github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// sender sends one record, and waits for its result.
type sender func(ctx context.Context, id string) error

type library struct {
	name    string
	connect func(t *testing.T, p producer, brokers []string, topic string) sender
	// lacksIdempotence is set if the library's users must accept duplicates.
	lacksIdempotence bool
}

var (
	sarama  = library{name: "sarama", connect: connectSarama}
	franzGo = library{name: "franz-go", connect: connectFranzGo}
	kafkaGo = library{name: "kafka-go", connect: connectKafkaGo, lacksIdempotence: true}
)

// connect returns the library's sender inside the caller's own loop. The client is closed when the test ends.
func (p producer) connect(t *testing.T, brokers []string, topic string) sender {
	if len(brokers) == 0 {
		t.Fatal("the producer has no address")
	}
	send := p.library.connect(t, p, brokers, topic)
	return func(ctx context.Context, id string) error {
		for resends := 0; ; resends++ {
			call, cancel := context.WithTimeout(ctx, cmp.Or(p.deadline, 5*time.Minute))
			err := send(call, id)
			cancel()
			if err == nil || resends == p.resends {
				return err
			}
			_ = notify.Sleep(ctx, time.Second)
		}
	}
}

func connectSarama(t *testing.T, p producer, brokers []string, topic string) sender {
	config := ibm.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = cmp.Or(p.retries, config.Producer.Retry.Max)
	config.Producer.Retry.Backoff = cmp.Or(p.backoff, config.Producer.Retry.Backoff)
	config.Net.ReadTimeout = cmp.Or(p.timeout, config.Net.ReadTimeout)
	if !p.acksOne {
		config.Producer.RequiredAcks = ibm.WaitForAll
	}
	if !p.noIdempotence {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	if p.safe {
		config.Metadata.Retry.Max = 60
		config.Metadata.Timeout = 2 * time.Minute
	}
	client, err := ibm.NewSyncProducer(brokers, config)
	must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return func(_ context.Context, id string) error {
		_, _, err := client.SendMessage(&ibm.ProducerMessage{Topic: topic, Value: ibm.StringEncoder(id)})
		return err
	}
}

func connectFranzGo(t *testing.T, p producer, brokers []string, topic string) sender {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic(topic), kgo.RecordDeliveryTimeout(p.timeout)}
	if p.acksOne {
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()))
	}
	if p.noIdempotence {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	if p.retries > 0 {
		options = append(options, kgo.RecordRetries(p.retries))
	}
	if p.backoff > 0 {
		options = append(options, kgo.RetryBackoffFn(func(int) time.Duration { return p.backoff }))
	}
	if p.safe {
		options = append(options, kgo.AlwaysRetryEOF())
	}
	client, err := kgo.NewClient(options...)
	must(t, err)
	t.Cleanup(client.Close)
	return func(ctx context.Context, id string) error {
		return client.ProduceSync(ctx, kgo.StringRecord(id)).FirstErr()
	}
}

func connectKafkaGo(t *testing.T, p producer, brokers []string, topic string) sender {
	transport := &kafka.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	w := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Topic: topic, Transport: transport,
		BatchSize: 1, RequiredAcks: kafka.RequireAll, WriteTimeout: p.timeout,
	}
	if p.acksOne {
		w.RequiredAcks = kafka.RequireOne
	}
	if p.retries > 0 {
		w.MaxAttempts = p.retries + 1
	}
	t.Cleanup(func() { _ = w.Close() })
	return func(ctx context.Context, id string) error {
		return w.WriteMessages(ctx, kafka.Message{Value: []byte(id)})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
