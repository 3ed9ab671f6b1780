package service

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

var orders = []string{"order-001", "order-002", "order-003"}

// A sender opens a producer for the topic orders, whose send waits for the acknowledgement.
type sender func(ctx context.Context, brokers []string) (send func(id string) error, closeIt func(), err error)

func franzSender(options ...kgo.Opt) sender {
	return func(ctx context.Context, brokers []string) (func(string) error, func(), error) {
		cl, err := kgo.NewClient(slices.Concat(options, []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders")})...)
		return func(id string) error { return cl.ProduceSync(ctx, kgo.StringRecord(id)).FirstErr() }, cl.Close, err
	}
}

func saramaSender(_ context.Context, brokers []string) (func(string) error, func(), error) {
	config := sarama.NewConfig()
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	producer, err := sarama.NewSyncProducer(brokers, config)
	send := func(id string) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(id)})
		return err
	}
	return send, func() { _ = producer.Close() }, err
}

func kafkaGoSender(acks kafka.RequiredAcks) sender {
	return func(ctx context.Context, brokers []string) (func(string) error, func(), error) {
		w := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: "orders", RequiredAcks: acks}
		return func(id string) error { return w.WriteMessages(ctx, kafka.Message{Value: []byte(id)}) }, func() { _ = w.Close() }, nil
	}
}

// An outbox stores each call in a table, from which a relay sends it. It has no consumer.
type outbox struct {
	connect                                 sender
	marksFirst, keepsInMemory, stopsAtError bool
	want                                    []string
}

func (o outbox) open(_ *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
	unsent := &sync.Map{}
	var store minikafka.Write
	s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
		store = write
		if o.keepsInMemory {
			unsent = &sync.Map{}
		}
		return func(ctx context.Context) error { return o.relay(ctx, c.Addrs(), unsent, write) }, nil
	}
	for _, id := range orders {
		s.Input = append(s.Input, func() error {
			return store("order", func() error { unsent.Store(id, true); return nil })
		})
	}
	s.Check = func() error {
		if got := slices.Compact(slices.Sorted(slices.Values(minikafka.Strings(c.Records("orders"))))); !slices.Equal(got, orders) {
			return fmt.Errorf("the topic has %v", got)
		}
		return nil
	}
	return s
}

func (o outbox) relay(ctx context.Context, brokers []string, unsent *sync.Map, write minikafka.Write) error {
	send, closeIt, err := o.connect(ctx, brokers)
	if err != nil {
		return err
	}
	defer closeIt()
	for poll := time.Tick(300 * time.Millisecond); ; {
		for id := range unsent.Range {
			mark := func() error { return write("sent", func() error { unsent.Delete(id); return nil }) }
			if o.marksFirst {
				_ = mark() // That is the mistake.
			}
			if err := send(id.(string)); err == nil {
				_ = mark() // After an error, the record is sent again.
			} else if o.stopsAtError {
				<-ctx.Done()
			}
		}
		select {
		case <-poll:
		case <-ctx.Done():
			return nil
		}
	}
}

func TestOutbox(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]outbox{
		"franz-go": {connect: franzSender()},
		"sarama":   {connect: saramaSender},
		"kafka-go": {connect: kafkaGoSender(kafka.RequireAll)},

		"acks=0":         {connect: kafkaGoSender(kafka.RequireNone), want: []string{"lost: `order-00", "kafka.RequireAll"}},
		"acks=1":         {connect: franzSender(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()), want: []string{"lost: `order-00", "kgo.AllISRAcks"}},
		"marks first":    {connect: franzSender(), marksFirst: true, want: []string{"not stored: `order-00", "as sent only after"}},
		"only in memory": {connect: franzSender(), keepsInMemory: true, want: []string{"accepted and then forgotten"}},
		"relay ends":     {connect: franzSender(), stopsAtError: true, want: []string{"further restart repaired", "Do not let a worker end"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expect(t, o.want, func() { minikafka.TestService(t, o.open, minikafka.Topic("orders", 1)) })
		})
	}
}

// A worker charges the records of one poll, and returns when all are done.
type worker func(ctx context.Context, records []*kgo.Record, charge func(ids ...string) error) error

var workers = map[string]worker{
	"pool": func(_ context.Context, records []*kgo.Record, charge func(...string) error) error {
		errs := make([]error, len(records))
		var pool sync.WaitGroup
		for i, r := range records {
			pool.Go(func() { errs[i] = charge(string(r.Value)) })
		}
		pool.Wait()
		return errors.Join(errs...)
	},
	"batch every seven seconds": func(ctx context.Context, records []*kgo.Record, charge func(...string) error) error {
		select {
		case <-time.After(7 * time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
		var ids []string
		for _, r := range records {
			ids = append(ids, string(r.Value))
		}
		return charge(ids...)
	},
}

func (work worker) open(options ...kgo.Opt) func(*testing.T, *minikafka.Cluster) minikafka.Service {
	return func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		db := newLedger(t)
		c.Produce("orders", 0, minikafka.Values(orders...)...)
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			charge := func(ids ...string) error {
				return write("charge", func() (err error) {
					for _, id := range ids {
						err = errors.Join(err, db.ChargeOnce(id))
					}
					return err
				})
			}
			group := []kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit()}
			cl, err := kgo.NewClient(slices.Concat(group, options)...)
			return func(ctx context.Context) (err error) {
				defer cl.Close()
				for err == nil && ctx.Err() == nil {
					if records := cl.PollFetches(ctx).Records(); len(records) > 0 {
						if err = work(ctx, records, charge); err == nil {
							err = cl.CommitRecords(ctx, records...)
						}
					}
				}
				return err
			}, err
		}
		s.Check = func() error {
			if got := db.Charges(); !slices.Equal(got, orders) {
				return fmt.Errorf("charged %v", got)
			}
			return nil
		}
		return s
	}
}

func TestWorkers(t *testing.T) {
	t.Parallel()
	for _, name := range slices.Sorted(maps.Keys(workers)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			minikafka.TestService(t, workers[name].open(), minikafka.Topic("orders", 2))
		})
	}
}

func TestConsumerThatBeginsAtTheEnd(t *testing.T) {
	t.Parallel()
	expect(t, []string{"no fault had happened", "auto.offset.reset=earliest"}, func() {
		minikafka.TestService(t, workers["pool"].open(kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())), minikafka.Topic("orders", 1))
	})
}
