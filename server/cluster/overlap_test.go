package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// The tests in this file change a cluster while one of its methods is waiting.

func TestCreateTopicAvoidsAPausedBrokerWhileNoControllerIsActive(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Controllers(3))
		c.Broker(0).Pause()
		c.Controller().Pause()
		c.CreateTopic("orders", 1, minikafka.Replicas(0, 1))
	})
}

func TestCreateTopicReturnsIfTheTopicIsDeletedAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2))
		c.Delay(c.Controller(), c.Broker(1), 100*time.Millisecond, 0)
		created := make(chan error, 1)
		go func() { created <- c.Unchecked().CreateTopic(cluster.Topic{Name: "orders", Partitions: 1}) }()
		synctest.Wait()
		c.DeleteTopic("orders")
		if err := <-created; err != nil {
			t.Fatal(err)
		}
	})
}

func TestCreateTopicOutlivesTheBrokerThatForwardsIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2))
		c.Delay(c.Broker(0), c.Controller(), 100*time.Millisecond, 0)
		created := make(chan error, 1)
		go func() { created <- c.Unchecked().CreateTopic(cluster.Topic{Name: "orders", Partitions: 1}) }()
		synctest.Wait()
		c.Broker(0).Crash()
		if err := <-created; err != nil {
			t.Fatal(err)
		}
	})
}
