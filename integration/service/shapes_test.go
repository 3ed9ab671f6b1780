package service

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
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
			expect(t, o.want, func() { minikafka.TestService(t, o.open, minikafka.Topic("orders", 1), sampled) })
		})
	}
}

// Only the audit sees these losses, because the check is content with any one order.
func TestAcceptedTopic(t *testing.T) {
	t.Parallel()
	open := func(t *testing.T, c *minikafka.Cluster) minikafka.Service {
		s := outbox{connect: franzSender(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())}.open(t, c)
		s.Check = func() error {
			if len(c.Records("orders")) == 0 {
				return errors.New("no order has arrived")
			}
			return nil
		}
		return s
	}
	for accepted, want := range map[string][]string{"lost:ord*": nil, "lost:logs": {"lost: `order-00"}, "lost:": {"cannot honour the option Accept"}} {
		t.Run(accepted, func(t *testing.T) {
			t.Parallel()
			options := minikafka.ExploreOptions{Accept: []string{accepted}, Skip: allBut("crash-before-replication")}
			expect(t, want, func() { minikafka.TestService(t, open, minikafka.Topic("orders", 1), minikafka.Exploring(options)) })
		})
	}
}

// lingerers do not wait for the acknowledgement, and stay open until the run has ended. All have their default timers, but for
// a long linger.
var lingerers = map[string]func(t *testing.T, brokers []string) (send func(id string) error, err error){
	"franz-go":                    franzLingerer(),
	"franz-go with a long linger": franzLingerer(kgo.ProducerLinger(2 * time.Second)),
	"kafka-go": func(t *testing.T, brokers []string) (func(string) error, error) {
		w := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: "orders", RequiredAcks: kafka.RequireAll, Async: true}
		t.Cleanup(func() { _ = w.Close() })
		return func(id string) error { return w.WriteMessages(t.Context(), kafka.Message{Value: []byte(id)}) }, nil
	},
}

func franzLingerer(options ...kgo.Opt) func(*testing.T, []string) (func(string) error, error) {
	return func(t *testing.T, brokers []string) (func(string) error, error) {
		cl, err := kgo.NewClient(slices.Concat(options, []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders")})...)
		t.Cleanup(cl.Close)
		return func(id string) error { cl.Produce(t.Context(), kgo.StringRecord(id), nil); return nil }, err
	}
}

// A record that still lingers dies with its process, although Go cannot end a client that the service has left open.
func TestProducerThatIsLeftOpen(t *testing.T) {
	t.Parallel()
	onlyAfterWrites := minikafka.Exploring(minikafka.ExploreOptions{Timeout: 4 * time.Second, Skip: append(allBut("kill-after"), "kill-after@Produce-orders_1")})
	for name, connect := range lingerers {
		open := func(t *testing.T, c *minikafka.Cluster) minikafka.Service {
			s := script(func(_ context.Context, _ *minikafka.Cluster, write minikafka.Write, isSent *atomic.Bool) error {
				send, err := connect(t, c.Addrs())
				if err != nil || isSent.Load() {
					return err
				}
				if err := send("order-001"); err != nil {
					return err
				}
				return write("sent", func() error { isSent.Store(true); return nil })
			}).open(t, c)
			s.Check = func() error {
				if len(c.Records("orders")) == 0 {
					return errors.New("the topic is empty")
				}
				return nil
			}
			return s
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expect(t, []string{"the topic is empty", "killed just after write sent #1", "as sent only after"}, func() {
				minikafka.TestService(t, open, minikafka.Topic("orders", 1), onlyAfterWrites)
			})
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
			minikafka.TestService(t, workers[name].open(), minikafka.Topic("orders", 2), sampled)
		})
	}
}

func TestConsumerThatBeginsAtTheEnd(t *testing.T) {
	t.Parallel()
	expect(t, []string{"no fault had happened", "auto.offset.reset=earliest"}, func() {
		minikafka.TestService(t, workers["pool"].open(kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())), minikafka.Topic("orders", 1))
	})
}
