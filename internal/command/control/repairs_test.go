package control

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
)

// inVirtualTime runs a test on three brokers, of which some have the replicas of orders/0.
func inVirtualTime(t *testing.T, replicas []int32, test func(*testing.T, *Executor), options ...minikafka.Option) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, append(options, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, replicas...)))...)
		test(t, NewExecutor(c.Unchecked()))
	})
}

func TestStatusAsksToRepairAFullDiskFirst(t *testing.T) {
	inVirtualTime(t, []int32{2}, func(t *testing.T, e *Executor) {
		script(t, e, "disk 2 full-after=1")
		if _, err := e.cluster.Brokers()[2].Produce("orders", 0, minikafka.Values("a book")...); err == nil {
			t.Fatal("the full disk has taken a record")
		}
		script(t, e, "wait leader orders/0 --none=true", "status -> repair the full disk of broker 2, then bring back broker 2",
			"disk 2", "status -> nor read: bring back broker 2", "restart 2", "wait healthy")
	})
}

func TestStatusAsksToHealTheLinksOfARunningBroker(t *testing.T) {
	inVirtualTime(t, []int32{0, 1}, func(t *testing.T, e *Executor) {
		script(t, e, "crash 1", "isolate 0", "wait leader orders/0 --none=true", "status -> nor read: heal the links between the controller and broker 0: ",
			"restart 1", "status -> nor read: heal the links between the controller and broker 0, or elect", "heal", "wait healthy")
	})
}

func TestStatusHasARepairWhileDeadBrokersHaveSessions(t *testing.T) {
	inVirtualTime(t, []int32{0, 1, 2}, func(t *testing.T, e *Executor) {
		for _, b := range e.cluster.Brokers() {
			go func() { _ = b.Crash() }() // It waits for the failover, until the cluster ends.
		}
		for range 60 {
			time.Sleep(200 * time.Millisecond)
			script(t, e, "status -> can be neither written nor read: bring back ")
		}
	}, minikafka.KafkaTimings(), minikafka.Config("min.insync.replicas", "2"))
}

func TestStatusSaysThatAReturnAfterAPowerCutMayLoseRecords(t *testing.T) {
	inVirtualTime(t, []int32{0, 1}, func(t *testing.T, e *Executor) {
		script(t, e, "crash 1", "power-off 0", "restart 1", "status -> bring back broker 0, or elect an unclean leader; after a power cut, either way may lose")
	})
}
