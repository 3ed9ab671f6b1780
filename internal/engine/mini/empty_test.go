package mini_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
)

func TestEmptyTopicLeavesNothingAboveTheHighWatermark(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 2, minikafka.TopicConfig("min.insync.replicas", "3")))
		c.Produce("orders", 0, minikafka.Values("a book")...)
		release := c.HoldReplication("orders", 1)
		c.Leader("orders", 1).Produce("orders", 1, minikafka.Values("a pen")...)
		err := try(c, func(c *minikafka.Cluster) { c.EmptyTopic("orders") })
		if err == nil || !strings.Contains(err.Error(), "partition 1: the records from offset 0 on are above the high watermark") {
			t.Errorf("got the error %v", err)
		}
		if left := c.Records("orders", 0); len(left) != 1 {
			t.Errorf("the failed call has left %v of partition 0", left)
		}

		time.AfterFunc(time.Second, release)
		c.EmptyTopic("orders")
		c.WaitHealthy()
		if left := c.Records("orders"); len(left) > 0 {
			t.Errorf("the topic still has %v", left)
		}
	})
}

// Polling would hang in a bubble whose clock stands still, because a producer is busy.
func TestEmptyTopicNoticesReplicationWithoutPolling(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
		release := c.HoldReplication("orders", 0)
		c.Leader("orders", 0).Produce("orders", 0, minikafka.Values("a pen")...)
		time.AfterFunc(time.Millisecond, release)
		began := time.Now()
		c.EmptyTopic("orders")
		if waited := time.Since(began); waited >= 50*time.Millisecond {
			t.Errorf("EmptyTopic has waited for %v", waited)
		}
	})
}
