package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// TestBrokersComeAndGo replaces all brokers of a cluster, one after the other, while a client
// that knows only the first ones produces.
func TestBrokersComeAndGo(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Racks("a", "b", "c"), minikafka.Topic("orders", 4), minikafka.RequireNoLoss())
	p := client(t, c, kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	produceAll := func() {
		for partition := range int32(4) {
			if err := p.ProduceSync(t.Context(), &kgo.Record{Partition: partition, Value: []byte("x")}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i, b := range c.Unchecked().Brokers() {
		added := c.AddBroker()
		if got, want := added.ID(), int32(3+i); got != want {
			t.Errorf("the new broker is %d, want %d", got, want)
		}
		produceAll()
		c.RemoveBroker(b.ID())
		produceAll()
		if err := b.Restart(); !errors.Is(err, cluster.ErrUnknownNode) {
			t.Errorf("restarting a broker that was removed: %v", err)
		}
	}
	for _, p := range c.Unchecked().Status().Partitions {
		if len(p.Replicas) != 3 || slices.Min(p.Replicas) < 3 {
			t.Errorf("%s/%d has the replicas %v, want brokers 3, 4 and 5", p.Topic, p.Partition, p.Replicas)
		}
	}
	if n := len(c.Records("orders")); n != 24 {
		t.Errorf("%d records, want 24", n)
	}
}

func TestRemoveBrokerWithoutReplacement(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("paid")...)
	c.Broker(0).Crash()
	c.RemoveBroker(0)
	if got := c.Partition("orders", 0).Replicas; !slices.Equal(got, []int32{1}) || values(c.Records("orders", 0)) != "paid" {
		t.Errorf("the replicas are %v", got)
	}
	if err := try(c, func(c *minikafka.Cluster) { c.RemoveBroker(1) }); err == nil || !strings.Contains(err.Error(), "only one") {
		t.Errorf("removing the last broker: %v", err)
	}
}
