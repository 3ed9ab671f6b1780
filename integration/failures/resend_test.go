package failures

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/rcrowley/go-metrics"

	"github.com/minikafka/minikafka"
)

// callerResends is idempotent, but its three retries end while metadata names the dead leader. Its own loop then
// sends a record again that is stored already. Its text has line numbers of this file.
func callerResends(t *testing.T) {
	metrics.UseNilMetrics = true
	exploreVirtually(t, minikafka.ExploreOptions{Strict: true}, func(t *testing.T, c *minikafka.Cluster) {
		config := sarama.NewConfig()
		config.Net.Proxy.Enable = true
		config.Net.Proxy.Dialer = c
		config.Net.MaxOpenRequests = 1
		config.Producer.Return.Successes = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Producer.Idempotent = true
		producer, err := sarama.NewSyncProducer(c.Addrs(), config)
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		for sendOrder(producer, "order-001") != nil {
			time.Sleep(300 * time.Millisecond)
		}
		c.Sent("orders", "order-001", nil)
	})
}

func sendOrder(producer sarama.SyncProducer, id string) error {
	_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(id)})
	return err
}
