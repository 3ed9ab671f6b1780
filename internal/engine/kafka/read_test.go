package kafka_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// bothSides returns a cluster as its own engine sees it, and as it is seen through a proxy.
func bothSides(t *testing.T, c *minikafka.Cluster) map[string]cluster.Cluster {
	t.Helper()
	return map[string]cluster.Cluster{
		"inside":  c.Unchecked(),
		"outside": minikafka.Connect(t, c.Addrs()...).Unchecked(),
	}
}

func TestPagesAreTheSameFromOutside(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 2))
	overHalfAPage := strings.Repeat("x", 600<<10)
	for range 3 {
		c.Produce("orders", 0, minikafka.Values(overHalfAPage)...)
	}
	c.Produce("orders", 1, minikafka.Values("a", "b", "c")...)
	for name, side := range bothSides(t, c) {
		r := cluster.Reading{Topic: "orders"}
		var sizes []int
		for range 4 {
			records, err := side.Read(&r)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			sizes = append(sizes, len(records))
		}
		if want := []int{2, 4, 0, 0}; !slices.Equal(sizes, want) { // A page with room goes on to the next partition.
			t.Errorf("%s: the pages have %v records, want %v", name, sizes, want)
		}
		for _, unknown := range []cluster.Reading{
			{Topic: "nope"},
			{Topic: "nope", Follow: true},
			{Topic: "orders", Partitions: []int32{2}},
			{Topic: "orders", Partitions: []int32{2}, Follow: true},
		} {
			if _, err := side.Read(&unknown); !errors.Is(err, cluster.ErrUnknownTopic) {
				t.Errorf("%s: reading %+v: got %v, want %v", name, unknown, err, cluster.ErrUnknownTopic)
			}
		}
	}
}

func TestFollowSkipsAPartitionWithoutALeader(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 2, minikafka.Replicas(0, 0), minikafka.Replicas(1, 1)))
	sides := bothSides(t, c)
	c.Produce("orders", 1, minikafka.Values("a")...)
	c.Broker(0).Shutdown()
	for name, side := range sides {
		records, err := side.Read(&cluster.Reading{Topic: "orders", Follow: true})
		if got := cluster.Strings(records); err != nil || !slices.Equal(got, []string{"a"}) {
			t.Errorf("%s: got %q, %v; want the record of partition 1", name, got, err)
		}
	}
}

func TestDeletedRecordsAreLeftOut(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a", "b", "c")...)
	first := []kmsg.DeleteRecordsRequestTopicPartition{{Partition: 0, Offset: 1}}
	_, err := engine.Of(c.Unchecked()).Ask(t.Context(), 0, &kmsg.DeleteRecordsRequest{
		Version:       2,
		TimeoutMillis: 30_000,
		Topics:        []kmsg.DeleteRecordsRequestTopic{{Topic: "orders", Partitions: first}},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"b", "c"}
	for name, side := range bothSides(t, c) {
		records, err := side.Records("orders")
		if got := cluster.Strings(records); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: the topic has %q, %v; want %q", name, got, err, want)
		}
		records, err = side.Brokers()[0].Records("orders", 0)
		if got := cluster.Strings(records); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: the replica has %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestNodesRefuseTheSameFromOutside(t *testing.T) {
	t.Parallel()
	for name, side := range bothSides(t, minikafka.Start(t, minikafka.Topic("orders", 1))) {
		controller := side.Controllers()[0] // It has the same id as the broker.
		if _, err := controller.Produce("orders", 0, minikafka.Values("a")...); !errors.Is(err, cluster.ErrArgument) {
			t.Errorf("%s: Produce on a controller: got %v, want %v", name, err, cluster.ErrArgument)
		}
		if _, err := controller.Records("orders", 0); !errors.Is(err, cluster.ErrArgument) {
			t.Errorf("%s: Records of a controller: got %v, want %v", name, err, cluster.ErrArgument)
		}
		if _, err := side.Brokers()[0].Records("nope", 0); !errors.Is(err, cluster.ErrUnknownTopic) {
			t.Errorf("%s: Records of an unknown topic: got %v, want %v", name, err, cluster.ErrUnknownTopic)
		}
	}
}

func TestRecordsWaitsForReplicationFromOutside(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)),
		minikafka.Config("replica.lag.time.max.ms", "60000"))
	outside := minikafka.Connect(t, c.Addrs()...)
	release := c.HoldReplication("orders", 0)
	c.Broker(0).Produce("orders", 0, minikafka.Values("a")...)
	// One look at the partition takes four requests. The follower continues when Records looks again.
	c.Fault(minikafka.Fault{APIs: []string{"ListOffsets"}, Topic: "orders", Skip: 4, Handle: func(q *faults.Request) (kmsg.Response, error) {
		release()
		c.Wait("the follower", func() bool { return c.Partition("orders", 0).HighWatermark == 1 })
		return q.Work()
	}})
	if got := outside.Records("orders"); len(got) != 1 {
		t.Errorf("got %v, want the record", got)
	}
}
