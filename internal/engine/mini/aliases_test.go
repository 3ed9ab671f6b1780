//nolint:staticcheck // the deprecated names are what is tested
package mini_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/minikafka/minikafka"
)

// TestEarlierNames is written as tests were at commit 7181557, and passes there too.
func TestEarlierNames(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.BrokerIDs(4, 5, 6), minikafka.Seed(7), minikafka.Timing(minikafka.FastTimings),
		minikafka.Network(minikafka.PipeNetwork()), minikafka.Topic("orders", 1, minikafka.Replicas(0, 5, 6, 4)))
	c.Produce("orders", 0, minikafka.Record{Value: []byte("a book"), Headers: []minikafka.Header{{Key: "k"}}})
	var leader *minikafka.Broker = c.Leader("orders", 0)
	c.Isolate(leader)
	c.Wait("another leader", func() bool { return c.PartitionState("orders", 0).Leader != leader.ID() })
	if leader.State() != minikafka.Running || !slices.Equal(c.Topics(), []string{"orders"}) {
		t.Errorf("the old leader is %s, and the topics are %v", leader.State(), c.Topics())
	}
	f := c.Fault(minikafka.Fault{Effect: minikafka.LoseAnswer, Count: minikafka.Always})
	if all := c.Faults(); len(all) != 1 || all[0].ID() != f.ID() || all[0].Status().Left != minikafka.Always {
		t.Errorf("faults: %v, want %v", all, f)
	}
	if err := c.Try(func(c *minikafka.Cluster) { c.Broker(4).Restart() }); !errors.Is(err, minikafka.ErrRunning) {
		t.Errorf("restart of a running broker: %v", err)
	}

	var o minikafka.Options
	for _, option := range []minikafka.Option{
		minikafka.BrokerConfig(1, "a", "1"), minikafka.BrokerConfig(1, "b", "2"), minikafka.ControllerConfig("c", "3"), minikafka.Feature("d", 4),
	} {
		option(&o)
	}
	if len(o.BrokerConfigs[1]) != 2 || o.ControllerConfigs["c"] != "3" || o.Features["d"] != 4 {
		t.Errorf("options: %+v", o)
	}
}
