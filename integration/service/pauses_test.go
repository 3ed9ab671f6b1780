package service

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These services pause after a fault, some for a while and some for ever.

// longPause is longer than the Timeout of [only], and shorter than the wait for a late retry.
const longPause = 8 * time.Second

var sixOrders = []string{"order-001", "order-002", "order-003", "order-004", "order-005", "order-006"}

// An inbox collects orders in a table, from which a worker charges them.
type inbox struct {
	// batch is the number of orders for which the consumer waits, at most for longPause.
	batch int
	// sends makes the worker send each order to a topic, which is no call of write.
	sends bool
	// These are mistakes: a goroutine ends for ever at the first revoke.
	stopsConsumer, stopsWorker bool
}

func (b inbox) open(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
	table, db := newLedger(t), newLedger(t)
	c.Produce("orders", 0, minikafka.Values(sixOrders[:3]...)...)
	c.Produce("orders", 1, minikafka.Values(sixOrders[3:]...)...)
	s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
		return func(ctx context.Context) error {
			var worker sync.WaitGroup
			defer worker.Wait()
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			untilRevoke, revoke := context.WithCancel(ctx)
			defer revoke()
			cl, err := joinBilling(c, kgo.HeartbeatInterval(300*time.Millisecond),
				kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, revoked map[string][]int32) {
					if len(revoked) > 0 {
						revoke()
					}
				}))
			if err != nil {
				return err
			}
			defer cl.Close()
			charge := func(id string) error {
				if !b.sends {
					return write("charge", func() error { return db.ChargeOnce(id) })
				}
				if err := cl.ProduceSync(ctx, &kgo.Record{Topic: "charges", Value: []byte(id)}).FirstErr(); err != nil {
					return err
				}
				return db.ChargeOnce(id) // The reader of that topic would do this.
			}
			lifetime := map[bool]context.Context{false: ctx, true: untilRevoke}
			worker.Go(func() { forward(lifetime[b.stopsWorker], charge, table, db) })
			if err := b.collect(lifetime[b.stopsConsumer], cl, write, table); err != nil {
				return err
			}
			<-ctx.Done()
			return nil
		}, nil
	}
	s.Check = func() error { return db.has(sixOrders...) }
	return s
}

func (b inbox) collect(ctx context.Context, cl *kgo.Client, write minikafka.Write, table *ledger) error {
	for ctx.Err() == nil {
		var batch []*kgo.Record
		filling, cancel := context.WithTimeout(ctx, longPause)
		for len(batch) < b.batch && filling.Err() == nil {
			batch = append(batch, cl.PollFetches(filling).Records()...)
		}
		cancel()
		for _, r := range batch {
			if err := write("store", func() error { return table.ChargeOnce(string(r.Value)) }); err != nil {
				return err
			}
		}
		_ = cl.CommitRecords(ctx, batch...) // After an error, the records come again.
	}
	return nil
}

func forward(ctx context.Context, charge func(id string) error, table, db *ledger) {
	for sleep(ctx, 50*time.Millisecond) {
		for _, id := range table.Charges() {
			if !slices.Contains(db.Charges(), id) {
				_ = charge(id) // The next round repeats it.
			}
		}
	}
}

func TestPausesInARebalance(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	failure := []string{"rebalance@orders", "keep all workers running", "let it read the store"}
	for name, c := range map[string]struct {
		inbox
		failure []string
	}{
		"correct":            {inbox: inbox{batch: 1}},
		"waits for a batch":  {inbox: inbox{batch: len(sixOrders)}},
		"the consumer stops": {inbox{batch: 1, stopsConsumer: true}, failure},
		"the worker stops":   {inbox{batch: 1, stopsWorker: true}, failure},
		"correct relay":      {inbox: inbox{batch: 1, sends: true}},
		"the relay stops":    {inbox{batch: 1, sends: true, stopsWorker: true}, failure},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expect(t, c.failure, func() {
				minikafka.TestService(t, c.open, minikafka.Topic("orders", 2), minikafka.Topic("charges", 1), only("rebalance"))
			})
		})
	}
}

// withBreaker refuses all calls for longPause after an error.
func withBreaker(call func() error) func() error {
	var closesAt time.Time
	return func() error {
		if time.Now().Before(closesAt) {
			return errors.New("the circuit breaker is open")
		}
		err := call()
		if err != nil {
			closesAt = time.Now().Add(longPause)
		}
		return err
	}
}

func TestCircuitBreaker(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	minikafka.TestService(t, func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		db := newLedger(t)
		var place func() error
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			config := sarama.NewConfig()
			config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
			config.Producer.Retry.Max = 0 // So the breaker sees each crash.
			producer, err := sarama.NewSyncProducer(c.Addrs(), config)
			place = withBreaker(func() error {
				if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("order-001")}); err != nil {
					return err
				}
				return write("charge", func() error { return db.ChargeOnce("order-001") })
			})
			return func(ctx context.Context) error {
				<-ctx.Done()
				return producer.Close()
			}, err
		}
		s.Input = append(s.Input, func() error { return place() })
		s.Check = func() error { return db.has("order-001") }
		return s
	}, minikafka.Topic("orders", 1), only("outage", "crash-before-replication", "crash-before-answer"))
}
