package mini

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// A log that is deleted under its leader stands for a store that fails, as on a disk that is really full.
func TestFailedLeaderIsReplacedWhenAControllerReturns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		o := cluster.NewOptions()
		o.Brokers, o.Topics = 3, []cluster.Topic{{Name: "orders", Partitions: 1}}
		c, err := New(o)
		must(err)
		defer func() { must(c.Close()) }()
		id := log.PartitionID{Topic: c.nodes.knownImage().Topics.Get("orders").ID}
		leader := c.nodes.broker(c.nodes.knownImage().Partition(id).Leader)
		for _, n := range c.Controllers() {
			must(n.Crash())
		}
		must(leader.running().DB.Delete(id))
		if _, err := c.Produce("orders", 0, cluster.Record{Value: []byte("refused")}); err == nil {
			t.Fatal("the failed store has taken a record")
		}
		time.Sleep(5 * time.Minute) // longer than a request looks for a controller
		for _, n := range c.Controllers() {
			must(n.Restart())
		}
		time.Sleep(time.Minute)
		if p := c.nodes.knownImage().Partition(id); p.Leader == leader.ID() {
			t.Fatalf("%v is offline, and still leads: %+v", leader, *p)
		}
		_, err = c.Produce("orders", 0, cluster.Record{Value: []byte("x")})
		must(err)
	})
}

// Without a controller, the offline follower stays in the ISR, as it does when the controller's disk is full too.
func TestLooksDoNotWaitForAnOfflineFollower(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		o := cluster.NewOptions()
		o.Brokers, o.Topics = 2, []cluster.Topic{{Name: "orders", Partitions: 1, Replicas: map[int32][]int32{0: {0, 1}}}}
		c, err := New(o)
		must(nil, err)
		defer func() { must(nil, c.Close()) }()
		id, _ := c.nodes.find("orders", 0)
		must(nil, c.Controllers()[0].Crash())
		must(nil, c.nodes.broker(1).running().DB.Delete(id))
		must(c.nodes.broker(0).Produce("orders", 0, cluster.Values("a book")...))
		synctest.Wait()
		began := time.Now()
		must(c.Status(), nil)
		must(c.Partition("orders", 0))
		must(c.Records("orders"))
		if !c.nodes.isOffline(1, "orders", 0) || time.Since(began) > 0 {
			t.Errorf("the looks have taken %v", time.Since(began))
		}
		if _, err := c.Produce("orders", 0, cluster.Values("a pen")...); err == nil || time.Since(began) == 0 {
			t.Errorf("after %v, a write with acks=all has the error %v", time.Since(began), err)
		}
	})
}
