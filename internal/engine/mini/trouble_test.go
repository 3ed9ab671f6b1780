package mini_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
)

// settled is how much virtual time a cluster gets to notice a change.
const settled = 30 * time.Second

func TestUncleanElectionWaitsForAHealedReplica(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)), minikafka.KafkaTimings())
		c.Split(c.Broker(1))
		c.WaitISR("orders", 0, 0)
		c.Broker(0).Crash()
		time.Sleep(settled)
		c.Heal()
		if leader := c.Elect("orders", 0, true); leader.ID() != 1 {
			t.Errorf("%v leads", leader)
		}
	})
}

func TestUncleanElectionWaitsForTheEndOfAPause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 2)))
		c.Broker(2).Pause()
		time.Sleep(settled)
		c.Broker(0).Crash()
		c.Broker(2).Resume()
		if leader := c.Elect("orders", 0, true); leader.ID() != 2 {
			t.Errorf("%v leads", leader)
		}
	})
}

func TestUncleanElectionDoesNotWaitForTheEndOfAFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 2)))
		c.Delay(c.Broker(2), c.Controllers()[0], time.Hour, 0)
		time.Sleep(settled)
		c.Broker(0).Crash()
		began := time.Now()
		if _, err := c.Unchecked().Elect("orders", 0, true); err == nil || time.Since(began) > time.Second {
			t.Errorf("after %v, the election has the error %v", time.Since(began), err)
		}
	})
}

func TestAdviceForAnIsolatedControllerNamesItsLinks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
		c.Split(c.Controllers()[0])
		time.Sleep(settled)
		if trouble := c.Partition("orders", 0).Trouble; !strings.Contains(trouble, ": heal all links") {
			t.Errorf("the trouble is %q", trouble)
		}
		c.Heal()
		c.WaitLeader("orders", 0)
	})
}
