package mini_test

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

// The controller has carried out the command, so the second broker that sends it is refused.
func TestCommandWhoseResponseIsLostWithItsBroker(t *testing.T) {
	t.Parallel()
	type call func(minikafka.UncheckedCluster) error
	create := func(name string) call {
		return func(c minikafka.UncheckedCluster) error {
			return c.CreateTopic(cluster.Topic{Name: name, Partitions: 1, Replicas: map[int32][]int32{0: {1}}})
		}
	}
	remove := func(name string) call {
		return func(c minikafka.UncheckedCluster) error { return c.DeleteTopic(name) }
	}
	elect := func(c minikafka.UncheckedCluster) error {
		_, err := c.Elect("orders", 0, false)
		return err
	}
	for name, row := range map[string]struct {
		call  call
		fails bool
	}{
		"create a new topic":       {call: create("bills")},
		"create an existing topic": {call: create("orders"), fails: true},
		"delete an existing topic": {call: remove("orders")},
		"delete an unknown topic":  {call: remove("bills"), fails: true},
		"elect":                    {call: elect},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 1, 2)))
				c.Broker(1).Crash() // so that the preferred replica does not lead
				c.Broker(1).Restart()
				c.WaitHealthy()
				c.Delay(c.Controller(), c.Broker(0), 100*time.Millisecond, 0)
				ended := make(chan error, 1)
				go func() { ended <- row.call(c.Unchecked()) }()
				synctest.Wait()
				c.Broker(0).Crash()
				if err := <-ended; (err != nil) != row.fails {
					t.Errorf("the call returns %v", err)
				}
			})
		})
	}
}
