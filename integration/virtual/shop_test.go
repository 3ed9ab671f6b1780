package virtual

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// placeOrder is the code under test.
func placeOrder(ctx context.Context, client *kgo.Client, id string) error {
	order := &kgo.Record{Topic: "orders", Value: []byte(id)}
	return client.ProduceSync(ctx, order).FirstErr()
}

func TestShop(t *testing.T) {
	x := minikafka.ExploreOptions{Strict: true, Parallel: 32}       // added
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) { // added
		client, err := kgo.NewClient(
			kgo.SeedBrokers(c.Addrs()...),
			kgo.RequiredAcks(kgo.AllISRAcks()), // use your production config here
		)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		ids := []string{"order-001", "order-002", "order-003"}
		for _, id := range ids {
			c.Sent("orders", id, placeOrder(t.Context(), client, id)) // instead of failing for an error
		}
		if !c.FirstRun() { // added
			return
		}
		if got := readOrders(t, c.Addrs(), len(ids)); !slices.Equal(got, ids) {
			t.Errorf("got %v, want %v", got, ids)
		}
	}, minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

// readOrders is the consumer that the test already had.
func readOrders(t *testing.T, brokers []string, count int) (ids []string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for len(ids) < count && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { ids = append(ids, string(r.Value)) })
	}
	return ids
}
