package failures

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// These tests of users fail by their own checks, and lose no record. Their texts have line numbers of this file.

func failedSend(t *testing.T) {
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "NOT_ENOUGH_REPLICAS"})
	sendOnce(t, c)
}

func sendOnce(t *testing.T, c *minikafka.Cluster) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 0
	producer, err := sarama.NewSyncProducer(c.Addrs(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	err = sendOrder(producer, "order-001")
	c.Sent("orders", "order-001", err)
	if err != nil {
		t.Error("the order was not placed")
	}
}

func stalledGroup(t *testing.T) {
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	readOne(t, c)
	t.Error("the second invoice never came")
}

// readOne lets the group "invoicing" commit one of two records, and closes its consumer.
func readOne(t *testing.T, c *minikafka.Cluster) {
	c.Produce("orders", 0, minikafka.Values("a book", "a pen")...)
	consumer := newProducer(t, c, kgo.ConsumerGroup("invoicing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	records := consumer.PollFetches(t.Context()).Records()
	if err := consumer.CommitRecords(t.Context(), records[0]); err != nil {
		t.Fatal(err)
	}
	consumer.Close()
}

// exploredStall leaves a record unread, and fails if its send does.
func exploredStall(t *testing.T) {
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		readOne(t, c)
		sendOnce(t, c)
	}, minikafka.Topic("orders", 1))
}

func stallWithoutFaults(t *testing.T) {
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		readOne(t, c)
		t.Error("the second invoice never came")
	}, minikafka.Topic("orders", 1))
}
