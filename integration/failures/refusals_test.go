package failures

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// In these tests of users, a send returns an error. Their texts have line numbers of this file.

func exploreVirtually(t *testing.T, x minikafka.ExploreOptions, test func(*testing.T, *minikafka.Cluster)) {
	x.VirtualTime = true
	minikafka.Explore(t, test, minikafka.Topic("orders", 1), minikafka.Topic("dead-letters", 1),
		minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

func fatalAfterError(t *testing.T) {
	exploreVirtually(t, minikafka.ExploreOptions{Also: []string{"write-refused"}}, func(t *testing.T, c *minikafka.Cluster) {
		err := newProducer(t, c).ProduceSync(t.Context(), kgo.StringRecord("order-001")).FirstErr()
		c.Sent("orders", "order-001", err)
		if err != nil {
			t.Fatal("the order was not placed")
		}
	})
}

func deadLetter(t *testing.T) {
	exploreVirtually(t, minikafka.ExploreOptions{Also: []string{"write-refused"}}, func(t *testing.T, c *minikafka.Cluster) {
		producer := newProducer(t, c)
		err := producer.ProduceSync(t.Context(), kgo.StringRecord("order-001")).FirstErr()
		if err != nil {
			err = producer.ProduceSync(t.Context(), &kgo.Record{Topic: "dead-letters", Value: []byte("order-001")}).FirstErr()
		}
		c.Sent("orders", "order-001", err)
	})
}

func shortTimeout(t *testing.T) {
	exploreVirtually(t, minikafka.ExploreOptions{Strict: true, Skip: []string{"no-leader", "pause"}}, func(t *testing.T, c *minikafka.Cluster) {
		producer := newProducer(t, c, kgo.RecordDeliveryTimeout(5*time.Second))
		c.Sent("orders", "order-001", producer.ProduceSync(t.Context(), kgo.StringRecord("order-001")).FirstErr())
	})
}
