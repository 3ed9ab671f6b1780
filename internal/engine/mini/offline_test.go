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
