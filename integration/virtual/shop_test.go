package virtual

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// placeOrder is the code under test.
func placeOrder(ctx context.Context, client *kgo.Client, id string) error {
	order := &kgo.Record{Topic: "orders", Value: []byte(id)}
	return client.ProduceSync(ctx, order).FirstErr()
}

func TestShop(t *testing.T) {
	x := minikafka.ExploreOptions{Strict: true, Parallel: 32}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		client, err := kgo.NewClient(
			kgo.SeedBrokers(c.Addrs()...),
			kgo.RequiredAcks(kgo.AllISRAcks()), // use your production config here
		)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		for _, id := range []string{"order-001", "order-002", "order-003"} {
			c.Sent("orders", id, placeOrder(t.Context(), client, id))
		}
	}, minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}
