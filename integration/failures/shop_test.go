package failures

import (
	"testing"

	"github.com/IBM/sarama"

	"github.com/minikafka/minikafka"
)

// placeOrder is the code under test.
func placeOrder(producer sarama.SyncProducer, id string) error {
	_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(id)})
	return err
}

func testOrders(t *testing.T) {
	x := minikafka.ExploreOptions{Strict: true, Parallel: 32}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		config := sarama.NewConfig() // use your production config here
		config.Producer.Return.Successes = true
		producer, err := sarama.NewSyncProducer(c.Addrs(), config)
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		for _, id := range []string{"order-001", "order-002", "order-003"} {
			c.Sent("orders", id, placeOrder(producer, id))
		}
	}, minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}
