package sent

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

const (
	topic      = "orders"
	partitions = 2
	timeout    = 300 * time.Millisecond // of requests; faults last longer
	backoff    = 10 * time.Millisecond
)

// producer is a client library.
type producer struct {
	// send returns when the library has the record, and calls done with the result later.
	send func(r minikafka.Record, done func(error))
	// finish returns when all results have come.
	finish func()
}

// settings are those of a producer. Only with acks=all can it be idempotent.
type settings struct {
	acks, retries          int
	idempotent, compressed bool
}

func randomSettings(r *rand.Rand) settings {
	s := settings{acks: r.IntN(3) - 1, retries: []int{0, 3, 50}[r.IntN(3)], compressed: r.IntN(2) == 0}
	s.idempotent = s.acks == -1 && s.retries > 0 && r.IntN(2) == 0
	return s
}

var libraries = []struct {
	name  string
	start func(*testing.T, []string, settings) producer
}{{"franz-go", startFranz}, {"sarama", startSarama}, {"kafka-go", startKafkaGo}}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func franzOptions(brokers []string, more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }), kgo.AlwaysRetryEOF(),
		kgo.ProduceRequestTimeout(timeout), kgo.RequestTimeoutOverhead(timeout))
}

func franzRecord(r minikafka.Record) *kgo.Record {
	record := &kgo.Record{Topic: topic, Partition: r.Partition, Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
	}
	return record
}

func startFranz(t *testing.T, brokers []string, s settings) producer {
	acks := map[int]kgo.Acks{-1: kgo.AllISRAcks(), 0: kgo.NoAck(), 1: kgo.LeaderAck()}[s.acks]
	opts := franzOptions(brokers, kgo.RequiredAcks(acks), kgo.RecordRetries(s.retries))
	if !s.idempotent {
		opts = append(opts, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5))
	}
	if !s.compressed {
		opts = append(opts, kgo.ProducerBatchCompression(kgo.NoCompression()))
	}
	client, err := kgo.NewClient(opts...)
	must(t, err)
	var pending sync.WaitGroup
	return producer{
		send: func(r minikafka.Record, done func(error)) {
			pending.Add(1)
			client.Produce(context.Background(), franzRecord(r), func(_ *kgo.Record, err error) {
				done(err)
				pending.Done()
			})
		},
		finish: func() {
			pending.Wait()
			client.Close()
		},
	}
}

func startSarama(t *testing.T, brokers []string, s settings) producer {
	config := sarama.NewConfig()
	config.Producer.RequiredAcks = sarama.RequiredAcks(s.acks)
	config.Producer.Retry.Max = s.retries
	config.Producer.Retry.Backoff = backoff
	config.Producer.Timeout = timeout
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Metadata.Retry.Backoff = backoff
	config.Net.ReadTimeout = 2 * timeout
	if s.idempotent {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	if s.compressed {
		config.Producer.Compression = sarama.CompressionLZ4
	}
	var client sarama.AsyncProducer
	var err error
	for try := 0; client == nil && try < 20; try++ { // With such timeouts, it may fail to start on a busy machine.
		client, err = sarama.NewAsyncProducer(brokers, config)
	}
	must(t, err)
	var results sync.WaitGroup
	results.Go(func() {
		for m := range client.Successes() {
			m.Metadata.(func(error))(nil)
		}
	})
	results.Go(func() {
		for failure := range client.Errors() {
			failure.Msg.Metadata.(func(error))(failure.Err)
		}
	})
	return producer{
		send: func(r minikafka.Record, done func(error)) {
			m := &sarama.ProducerMessage{Topic: topic, Partition: r.Partition, Key: sarama.ByteEncoder(r.Key), Value: sarama.ByteEncoder(r.Value), Metadata: done}
			for _, h := range r.Headers {
				m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(h.Key), Value: h.Value})
			}
			client.Input() <- m
		},
		finish: func() {
			client.AsyncClose()
			results.Wait()
		},
	}
}

func startKafkaGo(t *testing.T, brokers []string, s settings) producer {
	type delivery struct {
		partition int
		done      func(error)
	}
	transport := &kafka.Transport{MetadataTTL: 10 * backoff}
	writer := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Topic: topic, Transport: transport, RequiredAcks: kafka.RequiredAcks(s.acks), Async: true,
		MaxAttempts: s.retries + 1, BatchTimeout: time.Millisecond, WriteTimeout: timeout, WriteBackoffMin: backoff, WriteBackoffMax: backoff,
		Balancer: kafka.BalancerFunc(func(m kafka.Message, _ ...int) int { return m.WriterData.(delivery).partition }),
		Completion: func(messages []kafka.Message, err error) {
			for _, m := range messages {
				m.WriterData.(delivery).done(err)
			}
		},
	}
	if s.compressed {
		writer.Compression = kafka.Gzip
	}
	return producer{
		send: func(r minikafka.Record, done func(error)) {
			m := kafka.Message{Key: r.Key, Value: r.Value, WriterData: delivery{int(r.Partition), done}}
			for _, h := range r.Headers {
				m.Headers = append(m.Headers, kafka.Header{Key: h.Key, Value: h.Value})
			}
			if err := writer.WriteMessages(context.Background(), m); err != nil {
				done(err)
			}
		},
		finish: func() {
			if err := writer.Close(); err != nil {
				t.Error(err)
			}
			transport.CloseIdleConnections()
		},
	}
}

var errAborted = errors.New("the application has aborted the transaction")

// transactor writes transactions with franz-go. After an error it starts a new client, which aborts what the last one has left.
type transactor struct {
	brokers []string
	id      string
	client  *kgo.Client
}

func (x *transactor) write(records []minikafka.Record, end kgo.TransactionEndTry) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*timeout)
	defer cancel()
	err := x.try(ctx, records, end)
	if err != nil {
		x.close()
		return err
	}
	if end == kgo.TryAbort {
		return errAborted
	}
	return nil
}

func (x *transactor) try(ctx context.Context, records []minikafka.Record, end kgo.TransactionEndTry) error {
	if x.client == nil {
		client, err := kgo.NewClient(franzOptions(x.brokers, kgo.TransactionalID(x.id))...)
		if err != nil {
			return err
		}
		x.client = client
	}
	if err := x.client.BeginTransaction(); err != nil {
		return err
	}
	for _, r := range records {
		if err := x.client.ProduceSync(ctx, franzRecord(r)).FirstErr(); err != nil {
			return fmt.Errorf("produce: %w", err)
		}
	}
	return x.client.EndTransaction(ctx, end)
}

func (x *transactor) close() {
	if x.client != nil {
		x.client.Close()
		x.client = nil
	}
}
