package shapes

import (
	"cmp"
	"context"
	"testing" //nolint:depguard // The tests of two modules share this package.
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
)

// Settings are the differences of a producer from the safe config of its library.
type Settings struct {
	// Topic is "orders" by default.
	Topic string
	// Key is that of all records, or "".
	Key string

	AcksOne, NoIdempotence, NoRetries bool
	// ShortTimeout gives up after five seconds.
	ShortTimeout bool
	// Lingers lets a send return at once, and keeps its record for [Linger], or until the producer is flushed.
	Lingers bool
	// OneAddress gives the client only the address of the first leader.
	OneAddress bool
	// Timestamp is that of the records. The zero time leaves it to the library.
	Timestamp time.Time

	// Only franz-go knows these. Cancels ends the context of each send at once, and Transactions commits each record.
	Cancels, Transactions bool
}

// ShortTimeout is the patience of a producer with [Settings.ShortTimeout].
const ShortTimeout = 5 * time.Second

// Linger is how long a producer with [Settings.Lingers] keeps a record.
const Linger = 20 * time.Second

// Producer is a client with some [Settings].
type Producer struct {
	Send func(id string) error
	// Queue is like Send, but passes the result to a callback. It is nil unless the library is franz-go.
	Queue func(id string, done func(error))
	// Close also flushes.
	Close func()
}

// Library makes the producers of a client library.
type Library func(*testing.T, *minikafka.Cluster, Settings) Producer

// FranzGo returns the [Library] of franz-go. safe are the options of its safe config that the version in go.mod lacks.
func FranzGo(safe ...kgo.Opt) Library {
	return func(t *testing.T, c *minikafka.Cluster, s Settings) Producer {
		return newProducer(t, newClient(t, c, append(s.forFranzGo(), safe...)...), s)
	}
}

func newProducer(t *testing.T, client *kgo.Client, s Settings) Producer {
	ctx := context.WithoutCancel(t.Context()) // That of the test ends before its cleanups.
	queue := func(id string, done func(error)) {
		record := &kgo.Record{Topic: cmp.Or(s.Topic, "orders"), Value: []byte(id), Timestamp: s.Timestamp}
		if s.Key != "" {
			record.Key = []byte(s.Key)
		}
		ofSend, cancel := context.WithCancel(ctx)
		client.Produce(ofSend, record, func(_ *kgo.Record, err error) {
			cancel()
			done(err)
		})
		if s.Cancels {
			cancel()
		}
	}
	send := func(id string) error {
		result := make(chan error, 1)
		queue(id, func(err error) { result <- err })
		if s.Lingers {
			return nil
		}
		return <-result
	}
	if s.Transactions {
		send = inTransaction(ctx, client, send)
	}
	return Producer{Send: send, Queue: queue, Close: func() {
		_ = client.Flush(ctx)
		client.Close()
	}}
}

func (s Settings) forFranzGo() []kgo.Opt {
	opts := []kgo.Opt{kgo.UnknownTopicRetries(-1), kgo.ProducerLinger(50 * time.Millisecond), franz.AwaitLeaders()}
	switch {
	case s.AcksOne:
		opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case s.NoIdempotence:
		opts = append(opts, kgo.DisableIdempotentWrite())
	case s.NoRetries:
		opts = append(opts, kgo.RecordRetries(0))
	case s.ShortTimeout:
		opts = append(opts, kgo.RecordDeliveryTimeout(ShortTimeout))
	}
	if s.Lingers {
		opts = append(opts, kgo.ProducerLinger(Linger))
	}
	if s.Transactions {
		opts = append(opts, kgo.TransactionalID("shop"))
	}
	return opts
}

func newClient(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.MetadataMinAge(100*time.Millisecond))...)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func inTransaction(ctx context.Context, client *kgo.Client, send func(string) error) func(string) error {
	return func(id string) error {
		err := client.BeginTransaction()
		if err == nil {
			err = send(id)
		}
		if err == nil {
			err = client.EndTransaction(ctx, kgo.TryCommit)
		}
		if err != nil {
			_ = client.EndTransaction(ctx, kgo.TryAbort)
		}
		return err
	}
}
