package mini_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// TestBrokersComeAndGo replaces all brokers of a cluster, one after the other, while a client
// that knows only the first ones produces.
func TestBrokersComeAndGo(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Racks("a", "b", "c"), minikafka.Topic("orders", 4), minikafka.RequireNoLoss())
	p := client(t, c, kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	produceAll := func() {
		for partition := range int32(4) {
			if err := p.ProduceSync(t.Context(), &kgo.Record{Partition: partition, Value: []byte("x")}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i, b := range c.Unchecked().Brokers() {
		added := c.AddBroker()
		if got, want := added.ID(), int32(3+i); got != want {
			t.Errorf("the new broker is %d, want %d", got, want)
		}
		produceAll()
		c.RemoveBroker(b.ID())
		produceAll()
		if err := b.Restart(); !errors.Is(err, cluster.ErrUnknownNode) {
			t.Errorf("restarting a broker that was removed: %v", err)
		}
	}
	for _, p := range c.Unchecked().Status().Partitions {
		if len(p.Replicas) != 3 || slices.Min(p.Replicas) < 3 {
			t.Errorf("%s/%d has the replicas %v, want brokers 3, 4 and 5", p.Topic, p.Partition, p.Replicas)
		}
	}
	if n := len(c.Records("orders")); n != 24 {
		t.Errorf("%d records, want 24", n)
	}
}

func TestRemoveBrokerWithoutReplacement(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("paid")...)
	c.Broker(0).Crash()
	c.RemoveBroker(0)
	if got := c.Partition("orders", 0).Replicas; !slices.Equal(got, []int32{1}) || values(c.Records("orders", 0)) != "paid" {
		t.Errorf("the replicas are %v", got)
	}
	if err := try(c, func(c *minikafka.Cluster) { c.RemoveBroker(1) }); err == nil || !strings.Contains(err.Error(), "only one") {
		t.Errorf("removing the last broker: %v", err)
	}
}

// removeInBackground begins to remove a broker in a bubble, and returns when that has to wait.
func removeInBackground(c *minikafka.Cluster, id int32) <-chan error {
	removed := make(chan error, 1)
	go func() { removed <- c.Unchecked().RemoveBroker(id) }()
	synctest.Wait()
	return removed
}

// During a reassignment, a partition has both its old and its new replicas. Only the new ones are meant to stay.
func TestRemoveBrokerDuringAReassignment(t *testing.T) {
	t.Parallel()
	for id, want := range map[int32][]int32{0: {1, 2}, 1: {3, 2}, 2: {1, 3}} {
		synctest.Test(t, func(t *testing.T) {
			c := minikafka.Start(t, minikafka.Brokers(4), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)))
			c.Produce("orders", 0, minikafka.Values("paid")...)
			release := c.HoldReplication("orders", 0)
			if err := engine.Of(c.Unchecked()).Reassign("orders", 0, []int32{1, 2}); err != nil {
				t.Fatal(err)
			}
			removed := removeInBackground(c, id)
			release()
			err := <-removed
			if got := c.Partition("orders", 0).Replicas; err != nil || !slices.Equal(got, want) {
				t.Errorf("without broker %d, the replicas are %v, want %v: %v", id, got, want, err)
			}
		})
	}
}

func TestRemoveBrokerWhileATopicIsDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("old", 1))
		c.Delay(c.Broker(0), c.Controller(), 100*time.Millisecond, 0) // The removal's commands take this way.
		admin := dialWire(t, c, c.Broker(1))
		removed := removeInBackground(c, 2)
		if err := admin.Send(&kmsg.DeleteTopicsRequest{Version: 4, TopicNames: []string{"old"}, TimeoutMillis: 5000}); err != nil {
			t.Fatal(err)
		}
		if err := <-removed; err != nil {
			t.Fatal(err)
		}
	})
}

// As in Kafka, a broker that is shutting down still gets replicas if a new topic needs all brokers.
func TestRemovedBrokerKeepsNoReplicaOfANewTopic(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3))
		c.Delay(c.Controller(), c.Broker(2), 100*time.Millisecond, 0)
		removed := removeInBackground(c, 2)
		c.CreateTopic("orders", 1, minikafka.Replicas(0, 0, 1, 2))
		err := <-removed
		if got := c.Partition("orders", 0).Replicas; err != nil || !slices.Equal(got, []int32{0, 1}) {
			t.Errorf("the replicas are %v: %v", got, err)
		}
	})
}

func TestRemoveBrokerCanBeRepeatedAfterAnError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2))
		controller := c.Controller()
		c.Broker(1).Crash()
		controller.Crash()
		if c.Unchecked().RemoveBroker(1) == nil {
			t.Fatal("a broker was unregistered without a controller")
		}
		controller.Restart()
		c.RemoveBroker(1)
	})
}

func TestAddBrokerDuringARemovalInVirtualTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2))
		c.Delay(c.Controller(), c.Broker(1), 100*time.Millisecond, 0)
		removed := removeInBackground(c, 1)
		c.AddBroker()
		if err := <-removed; err != nil {
			t.Fatal(err)
		}
	})
}

func TestChaosSkipsARemovedBroker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3))
		run, err := c.Unchecked().Chaos(1, cluster.ChaosOptions{For: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		c.RemoveBroker(2)
		if err := run.Wait(); err != nil {
			t.Fatal(err)
		}
	})
}
