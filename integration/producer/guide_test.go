package producer

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

func testShop(t *testing.T) {
	minikafka.TestProducer(t, "orders", func(c *minikafka.Cluster) (minikafka.Producer, error) {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders")) // your config
		return minikafka.Producer{
			Send: func(m minikafka.Message) { // your send, which here reports its result later
				order := kgo.KeyStringRecord(m.Key, m.ID)
				client.Produce(context.Background(), order, func(_ *kgo.Record, err error) { m.Done(err) })
			},
			Close: func() error { // your close
				defer client.Close()
				return client.Flush(context.Background())
			},
		}, err
	})
}

// shop has a method for each kind of code.
type shop struct{ client *kgo.Client }

type order struct{ Key, ID string }

func (s *shop) Place(key, id string) error { return s.PlaceAll([]order{{key, id}}) }

func (s *shop) PlaceAll(orders []order) error {
	var records []*kgo.Record
	for _, o := range orders {
		records = append(records, kgo.KeyStringRecord(o.Key, o.ID))
	}
	return s.client.ProduceSync(context.Background(), records...).FirstErr()
}

func (s *shop) PlaceAsync(key, id string, done func(error)) {
	s.client.Produce(context.Background(), kgo.KeyStringRecord(key, id), func(_ *kgo.Record, err error) { done(err) })
}

func (s *shop) Notify(key, id string) { s.PlaceAsync(key, id, func(error) {}) }

func (s *shop) Close() error {
	defer s.client.Close()
	return s.client.Flush(context.Background())
}

// testKind tests one kind of code.
func testKind(choose func(*shop, *minikafka.Producer), x options) func(*testing.T) {
	return inVirtualTime(onFranzGo(choose, kgo.ProducerLinger(0)), x)
}

func waiting(shop *shop, p *minikafka.Producer) {
	p.Send = func(m minikafka.Message) { m.Done(shop.Place(m.Key, m.ID)) }
}

func asynchronous(shop *shop, p *minikafka.Producer) {
	p.Send = func(m minikafka.Message) { shop.PlaceAsync(m.Key, m.ID, m.Done) }
}

func fireAndForget(shop *shop, p *minikafka.Producer) {
	p.Send = func(m minikafka.Message) { shop.Notify(m.Key, m.ID); m.Done(nil) }
}

func batching(shop *shop, p *minikafka.Producer) {
	p.SendAll = func(messages []minikafka.Message) {
		var orders []order
		for _, m := range messages {
			orders = append(orders, order{m.Key, m.ID})
		}
		err := shop.PlaceAll(orders)
		for _, m := range messages {
			m.Done(err)
		}
	}
}

func panicking(_ *shop, p *minikafka.Producer) {
	p.Send = func(minikafka.Message) { panic(errors.New("out of stock")) }
}
