package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
)

// lookInside has each way to count the records of orders/0.
var lookInside = map[string]func(c *minikafka.Cluster) int{
	"Records":               func(c *minikafka.Cluster) int { return len(c.Records("orders")) },
	"Records of a follower": func(c *minikafka.Cluster) int { return len(c.Broker(1).Records("orders", 0)) },
	"Partition":             func(c *minikafka.Cluster) int { return int(c.Partition("orders", 0).HighWatermark) },
	"Status":                func(c *minikafka.Cluster) int { return int(c.Status().Partitions[0].HighWatermark) },
}

func TestLookingInsideShowsWhatWasJustAcknowledged(t *testing.T) {
	t.Parallel()
	for name, count := range lookInside {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)))
			for sent := 1; sent <= 200; sent++ {
				if sent == 100 { // A follower that has left the ISR holds nothing back.
					c.Broker(2).Crash()
					c.WaitISR("orders", 0, 0, 1)
				}
				if sent == 150 { // Nor does a controller that is down.
					c.Controller().Crash()
				}
				c.Broker(0).Produce("orders", 0, minikafka.Values("a book")...) // with acks=1
				if got := count(c); got != sent {
					t.Fatalf("got %d records after %d were acknowledged", got, sent)
				}
			}
		})
	}
}

func TestLookingInsideDoesNotWaitForAFault(t *testing.T) {
	t.Parallel()
	for fault, cause := range map[string]func(c *minikafka.Cluster){
		"held":      func(c *minikafka.Cluster) { c.HoldReplication("orders", 0) },
		"paused":    func(c *minikafka.Cluster) { c.Broker(1).Pause() },
		"cut":       func(c *minikafka.Cluster) { c.Cut(c.Broker(0), c.Broker(1)) },
		"delayed":   func(c *minikafka.Cluster) { c.Delay(c.Broker(0), c.Broker(1), time.Minute, 0) },
		"slow disk": func(c *minikafka.Cluster) { c.Broker(1).Disk(minikafka.Disk{SlowWrites: time.Minute}) },
	} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)))
				cause(c)
				c.Broker(0).Produce("orders", 0, minikafka.Values("a book")...)
				begin := time.Now()
				for _, name := range []string{"Records", "Partition", "Status"} {
					if got := lookInside[name](c); got != 0 || time.Since(begin) > 0 {
						t.Errorf("%s shows %d records after %v, want none at once", name, got, time.Since(begin))
					}
				}
			})
		})
	}
}
