package mini_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
)

// As in Kafka, a follower that has never reached its leader leaves the ISR. One that has everything stays.
func TestISROfEmptyTopicsAroundACut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("before", 1))
		c.Cut(c.Broker(0), c.Broker(1))
		c.CreateTopic("after", 1)
		time.Sleep(time.Minute)
		if p := c.Partition("before", 0); len(p.ISR) != 2 {
			t.Errorf("created before the cut: %v", p)
		}
		if p := c.Partition("after", 0); !slices.Equal(p.ISR, []int32{p.Leader}) {
			t.Errorf("created after the cut: %v", p)
		}
		c.Heal()
		c.WaitISR("after", 0, 0, 1)
	})
}
