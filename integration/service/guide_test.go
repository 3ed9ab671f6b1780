package service

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These functions are the example of docs/GO.md.

func billOrders(ctx context.Context, brokers []string, charge func(id string) error) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		for _, order := range client.PollFetches(ctx).Records() {
			if err := charge(string(order.Value)); err != nil {
				return err // The service is started again.
			}
			if err := client.CommitRecords(ctx, order); err != nil {
				return err
			}
		}
	}
	return nil
}

func TestBilling(t *testing.T) {
	ids := []string{"order-001", "order-002", "order-003", "order-004", "order-005", "order-006"}
	minikafka.TestService(t, func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
		db := newLedger(t) // Each run has a database of its own, which survives the restarts.
		c.Produce("orders", 0, minikafka.Values(ids[:3]...)...)
		c.Produce("orders", 1, minikafka.Values(ids[3:]...)...)
		s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
			charge := func(id string) error {
				return write("charge", func() error { return db.ChargeOnce(id) }) // one transaction
			}
			return func(ctx context.Context) error { return billOrders(ctx, c.Addrs(), charge) }, nil
		}
		s.Check = func() error {
			if got := db.Charges(); !slices.Equal(got, ids) {
				return fmt.Errorf("charged %v, want %v", got, ids)
			}
			return nil
		}
		return s
	}, minikafka.Topic("orders", 2))
}

type ledger struct {
	mu      sync.Mutex
	charges []string
}

func newLedger(*testing.T) *ledger { return &ledger{} }

func (l *ledger) ChargeOnce(id string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.charges, id) {
		l.charges = append(l.charges, id)
	}
	return nil
}

func (l *ledger) Charges() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(slices.Values(l.charges))
}
