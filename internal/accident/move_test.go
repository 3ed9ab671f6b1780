package accident_test

import (
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
)

// The old leader hears of both elections at once, so it never steps down.
func TestMoveEndsIfTheOldLeaderIsElectedAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 1, 0)),
			minikafka.Config("broker.session.timeout.ms", "60000"))
		c.Cut(c.Controller(), c.Broker(1))
		moved := make(chan error)
		go func() { moved <- accident.Move(c.Unchecked(), accident.Target{Topic: "orders"}, 0) }()
		c.Wait("the first election", func() bool { return c.Partition("orders", 0).Leader == 0 })
		synctest.Wait() // until Move waits for the old leader
		c.Broker(0).Crash()
		c.Wait("the second election", func() bool { return c.Partition("orders", 0).Leader == 1 })
		c.Heal()
		if err := <-moved; err != nil {
			t.Error(err)
		}
	})
}
