package control

import (
	"strings"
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
		script(t, e, "wait leader orders/0 --none=true", "status -> repair the disk of broker 2, then bring back broker 2",
			"disk 2", "status -> nor read: bring back broker 2", "restart 2", "wait healthy")
	})
}

func TestStatusAsksToHealTheLinksOfARunningBroker(t *testing.T) {
	inVirtualTime(t, []int32{0, 1}, func(t *testing.T, e *Executor) {
		script(t, e, "crash 1", "isolate 0", "wait leader orders/0 --none=true", "status -> nor read: heal all links: ",
			"restart 1", "status -> nor read: heal all links, or elect", "heal", "wait healthy")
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

func TestStatusNamesTheWayThatKeepsARecordAfterAPowerCut(t *testing.T) {
	inVirtualTime(t, []int32{0, 1, 2}, func(t *testing.T, e *Executor) {
		write(t, e, "orders", 0, minikafka.Values("a book")[0])
		script(t, e, "crash 0", "power-off 1", "power-off 2",
			"status -> to keep the committed records of orders/0, first bring back broker 0, then run minikafka elect orders/0 --unclean "+
				"unless broker 0 leads by then; or at the risk of losing them, bring back broker 2",
			"restart 0", "elect orders/0 --unclean=true", "restart 1 2", "wait healthy")
		if records, err := e.cluster.Records("orders"); len(records) != 1 {
			t.Errorf("the partition has %v, %v", records, err)
		}
	})
}

func TestStatusWarnsOfReplicasThatHaveDiverged(t *testing.T) {
	inVirtualTime(t, []int32{0, 1}, func(t *testing.T, e *Executor) {
		script(t, e, "crash 1")
		write(t, e, "orders", 0, minikafka.Values("a book")[0])
		script(t, e, "crash 0", "restart 1", "elect orders/0 --unclean=true")
		write(t, e, "orders", 0, minikafka.Values("a pen")[0])
		script(t, e, "crash 1", "status -> bring back broker 1; the replicas of orders/0 have diverged, so any repair may lose records")
	})
}

func TestWriteToASilentConnectionTimesOut(t *testing.T) {
	inVirtualTime(t, []int32{0}, func(t *testing.T, e *Executor) {
		for _, acks := range []string{"1", "all"} {
			script(t, e, "accident silent-connection orders/0")
			req := Request{Verb: "produce", Args: []string{"orders"}, Acks: acks, Records: minikafka.Values("a book")}
			if resp := e.Do(req); !strings.Contains(resp.Error, "REQUEST_TIMED_OUT") {
				t.Errorf("with acks=%s, the error is %q", acks, resp.Error)
			}
			script(t, e, "accident wait")
		}
	})
}
