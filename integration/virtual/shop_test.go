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
	if err := send(ctx, client, "orders", id); err != nil {
		return err
	}
	return send(ctx, client, "bills", id)
}

func send(ctx context.Context, client *kgo.Client, topic, id string) error {
	record := &kgo.Record{Topic: topic, Key: []byte(id), Value: []byte(id)}
	return client.ProduceSync(ctx, record).FirstErr()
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
		ids := []string{"order-001", "order-002"}
		for _, id := range ids {
			err := placeOrder(t.Context(), client, id)
			c.Sent("orders", id, err) // added, instead of failing for an error
			c.Sent("bills", id, err)  // added
		}
		if !c.FirstRun() { // added
			return
		}
		if got := readBills(t, c.Addrs(), len(ids)); !slices.Equal(got, ids) {
			t.Errorf("got %v, want %v", got, ids)
		}
	}, minikafka.Topic("orders", 1), minikafka.Topic("bills", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

// readBills is the consumer that the test already had.
func readBills(t *testing.T, brokers []string, count int) (ids []string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics("bills"))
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
