package failures

import (
	"testing"

	"github.com/IBM/sarama"

	"github.com/minikafka/minikafka"
)

// placeOrder is the code under test.
func placeOrder(producer sarama.SyncProducer, key, id string) error {
	order := &sarama.ProducerMessage{Topic: "orders", Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(id)}
	_, _, err := producer.SendMessage(order)
	return err
}

func testOrders(t *testing.T) {
	minikafka.TestProducer(t, "orders", func(c *minikafka.Cluster) (minikafka.Producer, error) {
		config := sarama.NewConfig() // use your production config here
		config.Producer.Return.Successes = true
		producer, err := sarama.NewSyncProducer(c.Addrs(), config)
		return minikafka.Producer{
			Send:  func(m minikafka.Message) { m.Done(placeOrder(producer, m.Key, m.ID)) },
			Close: func() error { return producer.Close() },
		}, err
	})
}
