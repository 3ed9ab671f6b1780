package mini_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

func second[T any](_ T, err error) error { return err }

// In these calls, broker 0 leads the topics and coordinates the group, and broker 1 follows.
var callsOnAHungDisk = map[string]func(cluster.Cluster, cluster.Node) error{
	"Produce": func(c cluster.Cluster, _ cluster.Node) error {
		return second(c.Produce("orders", 0, minikafka.Values("a pen")...))
	},
	"Node.Produce": func(_ cluster.Cluster, n cluster.Node) error {
		return second(n.Produce("orders", 0, minikafka.Values("a pen")...))
	},
	"EmptyTopic": func(c cluster.Cluster, _ cluster.Node) error {
		return engine.EmptyTopic(context.Background(), c, "orders")
	},
	"EmptyTopic, compacted": func(c cluster.Cluster, _ cluster.Node) error {
		return engine.EmptyTopic(context.Background(), c, "prices")
	},
	"SetTopicConfig": func(c cluster.Cluster, _ cluster.Node) error {
		return engine.SetTopicConfigs(context.Background(), c, "orders", map[string]string{"segment.ms": "100000"})
	},
	"CreateTopic": func(c cluster.Cluster, _ cluster.Node) error {
		return c.CreateTopic(cluster.Topic{Name: "new", Partitions: 3})
	},
	"DeleteTopic": func(c cluster.Cluster, _ cluster.Node) error { return c.DeleteTopic("orders") },
	"MoveLeader": func(c cluster.Cluster, _ cluster.Node) error {
		return accident.Move(c, accident.Target{Topic: "orders"}, 1)
	},
	"MoveCoordinator": func(c cluster.Cluster, _ cluster.Node) error {
		return accident.Move(c, accident.Target{Group: "readers"}, 1)
	},
	"Group": func(c cluster.Cluster, _ cluster.Node) error {
		return second(c.Group("readers"))
	},
	"Records":      func(c cluster.Cluster, _ cluster.Node) error { return second(c.Records("orders")) },
	"Node.Records": func(_ cluster.Cluster, n cluster.Node) error { return second(n.Records("orders", 0)) },
	"Partition":    func(c cluster.Cluster, _ cluster.Node) error { return second(c.Partition("orders", 0)) },
	"Audit":        func(c cluster.Cluster, _ cluster.Node) error { c.Audit(); return nil },
	"Status":       func(c cluster.Cluster, _ cluster.Node) error { c.Status(); return nil },
	"RemoveBroker": func(c cluster.Cluster, _ cluster.Node) error { return c.RemoveBroker(0) },
	"Shutdown":     func(_ cluster.Cluster, n cluster.Node) error { return n.Shutdown() },
	"Crash":        func(_ cluster.Cluster, n cluster.Node) error { return n.Crash() },
	"PowerOff":     func(_ cluster.Cluster, n cluster.Node) error { return n.PowerOff() },
	"Restart":      func(_ cluster.Cluster, n cluster.Node) error { return errors.Join(n.Crash(), n.Restart()) },
	"Close":        func(c cluster.Cluster, _ cluster.Node) error { return c.Close() },
}

func TestCallsObeyWaitTimeoutOnAHungDisk(t *testing.T) {
	t.Parallel()
	for _, disk := range []cluster.Disk{{SlowWrites: time.Hour}, {SlowSyncs: time.Hour}} {
		for name, call := range callsOnAHungDisk {
			for broker := range int32(2) {
				t.Run(fmt.Sprintf("%s/%v/broker %d", name, disk, broker), func(t *testing.T) {
					t.Parallel()
					synctest.Test(t, func(t *testing.T) { callOnAHungDisk(t, broker, disk, call) })
				})
			}
		}
	}
}

func callOnAHungDisk(t *testing.T, broker int32, disk cluster.Disk, call func(cluster.Cluster, cluster.Node) error) {
	const limit = time.Second // Nobody takes over from the broker in this time.
	replicas, synced := minikafka.Replicas(0, 0, 1), minikafka.TopicConfig("flush.messages", "1")
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.WaitTimeout(limit), minikafka.Logger(slog.New(slog.DiscardHandler)),
		minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Topic("orders", 1, replicas, synced),
		minikafka.Topic("prices", 1, replicas, synced, minikafka.TopicConfig("cleanup.policy", "compact")))
	c.MoveCoordinator("readers", 0)
	book := minikafka.Record{Key: []byte("a book")}
	c.Produce("orders", 0, book)
	c.Produce("prices", 0, book)
	leader, err := c.Unchecked().Leader("orders", 0)
	if err != nil {
		t.Fatal(err)
	}
	c.Broker(broker).Disk(disk)
	go func() { _, _ = leader.Produce("orders", 0, book) }() // This record occupies the disk.
	synctest.Wait()

	began := time.Now()
	err = call(c.Unchecked(), leader)
	if took := time.Since(began); took > 5*limit/2 {
		t.Errorf("the call takes %v with a WaitTimeout of %v, and returns %v", took, limit, err)
	}
	if want := fmt.Sprint("disk of broker ", broker); err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("the error lacks %q: %v", want, err)
	}
}
