package predictions

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	ibm "github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
)

// order is a record and its result.
type order struct {
	key, id string
	err     error
	// pending counts the send that has not set err yet.
	pending sync.WaitGroup
}

func (o *order) finish(err error) {
	o.err = err
	o.pending.Done()
}

// result waits for the end of the send.
func (o *order) result() error {
	o.pending.Wait()
	return o.err
}

// sender hands orders to a client, which finishes each of them sooner or later.
type sender func(ctx context.Context, orders ...*order)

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
	client := p.library.connect(t, p, brokers, topic)
	send := func(ctx context.Context, orders ...*order) {
		for _, o := range orders {
			o.pending.Add(1)
		}
		client(ctx, orders...)
	}
	if p.traffic == async {
		return send
	}
	return func(ctx context.Context, orders ...*order) {
		for resends := 0; ; resends++ {
			failed := p.call(ctx, send, orders)
			if len(failed) == 0 || resends == p.resends {
				return
			}
			if !p.resendsAll {
				orders = failed
			}
			_ = notify.Sleep(ctx, time.Second)
		}
	}
}

// call sends orders once, and returns those that the caller takes for failed.
func (p producer) call(ctx context.Context, send sender, orders []*order) []*order {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(p.deadline, 5*time.Minute))
	defer cancel()
	send(ctx, orders...)
	if p.checksFirst {
		for _, o := range orders {
			o.err = orders[0].err
		}
	}
	return lists.Filter(orders, func(o *order) bool { return o.err != nil })
}

func saramaConfig(p producer) *ibm.Config {
	config := ibm.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = cmp.Or(p.retries, config.Producer.Retry.Max)
	config.Producer.Retry.Backoff = cmp.Or(p.backoff, config.Producer.Retry.Backoff)
	config.Net.ReadTimeout = cmp.Or(p.timeout, config.Net.ReadTimeout)
	config.Net.MaxOpenRequests = cmp.Or(p.inFlight, config.Net.MaxOpenRequests)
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
	return config
}

// connectSarama waits for the results of an AsyncProducer, as a SyncProducer does, unless the traffic is async.
func connectSarama(t *testing.T, p producer, brokers []string, topic string) sender {
	client, err := ibm.NewAsyncProducer(brokers, saramaConfig(p))
	must(t, err)
	var readers sync.WaitGroup
	t.Cleanup(readers.Wait)
	t.Cleanup(client.AsyncClose)
	readers.Go(func() {
		for m := range client.Successes() {
			m.Metadata.(*order).finish(nil)
		}
	})
	readers.Go(func() {
		for failure := range client.Errors() {
			failure.Msg.Metadata.(*order).finish(failure.Err)
		}
	})
	return func(_ context.Context, orders ...*order) {
		for _, o := range orders {
			client.Input() <- &ibm.ProducerMessage{Topic: topic, Key: ibm.StringEncoder(o.key), Value: ibm.StringEncoder(o.id), Metadata: o}
		}
		if p.traffic != async {
			awaitAll(orders)
		}
	}
}

func awaitAll(orders []*order) {
	for _, o := range orders {
		o.pending.Wait()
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
	if p.inFlight > 0 {
		options = append(options, kgo.MaxProduceRequestsInflightPerBroker(p.inFlight))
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
	return func(ctx context.Context, orders ...*order) {
		records := lists.Map(orders, func(o *order) *kgo.Record { return kgo.KeyStringRecord(o.key, o.id) })
		finish := func(r *kgo.Record, err error) { orders[slices.Index(records, r)].finish(err) }
		if p.traffic == async {
			for _, r := range records {
				client.Produce(ctx, r, finish)
			}
			return
		}
		for _, result := range client.ProduceSync(ctx, records...) {
			finish(result.Record, result.Err)
		}
	}
}

func connectKafkaGo(t *testing.T, p producer, brokers []string, topic string) sender {
	transport := &kafka.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	w := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Topic: topic, Transport: transport, Balancer: &kafka.Hash{},
		BatchSize: 1, RequiredAcks: kafka.RequireAll, WriteTimeout: p.timeout,
	}
	if p.acksOne {
		w.RequiredAcks = kafka.RequireOne
	}
	if p.retries > 0 {
		w.MaxAttempts = p.retries + 1
	}
	if p.traffic != single {
		w.BatchSize = 100
		w.BatchTimeout = 10 * time.Millisecond
	}
	if p.traffic == async {
		w.Async = true
		w.Completion = finishMessages
	}
	t.Cleanup(func() { _ = w.Close() })
	return func(ctx context.Context, orders ...*order) {
		messages := lists.Map(orders, func(o *order) kafka.Message {
			return kafka.Message{Key: []byte(o.key), Value: []byte(o.id), WriterData: o}
		})
		if err := w.WriteMessages(ctx, messages...); err != nil || !w.Async {
			finishMessages(messages, err)
		}
	}
}

func finishMessages(messages []kafka.Message, err error) {
	each, hasEach := errors.AsType[kafka.WriteErrors](err)
	for i, m := range messages {
		if hasEach {
			err = each[i]
		}
		m.WriterData.(*order).finish(err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
