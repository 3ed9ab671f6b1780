package bench

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/reference"
)

// sides are the clusters that a user can choose for a test. The first is ours.
var sides = []string{"minikafka", "kfake", "kafka"}

// waits collects how long the same thing takes with each side.
type waits struct{ ms map[string][]float64 }

func (w *waits) add(side string, d time.Duration) {
	if w.ms == nil {
		w.ms = map[string][]float64{}
	}
	w.ms[side] = append(w.ms[side], float64(d.Microseconds())/1000)
}

// report prints the median of each side, and the ratio of ours to it.
func (w *waits) report(b *testing.B, what string) {
	b.Helper()
	ours := median(w.ms[sides[0]])
	for _, peer := range sides[1:] {
		if len(w.ms[peer]) == 0 {
			continue
		}
		theirs := median(w.ms[peer])
		b.Logf("%-40s %12.2f ms, %s %12.2f ms, ratio %.3g", what, ours, peer, theirs, ours/theirs)
	}
}

// freshCluster is a cluster of three brokers that ends with its test.
type freshCluster struct {
	target
	// kill ends a broker at once.
	kill func(broker int32) error
}

func startFresh(t testing.TB, side string) freshCluster {
	switch side {
	case "minikafka":
		c := minikafka.Start(t, minikafka.Brokers(3))
		kill := func(id int32) error {
			c.Broker(id).Crash()
			return nil
		}
		return freshCluster{target{name: side, seeds: c.Addrs()}, kill}
	case "kfake":
		c, err := kfake.NewCluster(kfake.NumBrokers(3))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		// The brokers of kfake cannot crash. Removing one closes its listener and moves its partitions.
		return freshCluster{target{name: side, seeds: c.ListenAddrs()}, c.RemoveNode}
	default:
		// As in Kafka's image, a new group does not wait three seconds for more members.
		c, err := reference.Start(t.Context(), reference.Config{Properties: map[string]string{"group.initial.rebalance.delay.ms": "0"}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return freshCluster{target{name: side, seeds: slices.Collect(maps.Values(c.Addrs()))}, c.Kill}
	}
}

// BenchmarkWaits is the wall time of the start of three brokers, of a whole test, and of a failover. The whole test is
// that of BenchmarkWholeTest. It includes the start and the end of its cluster, and creates its topic with a request.
func BenchmarkWaits(b *testing.B) {
	var start, whole, failover waits
	for _, side := range sides {
		times := 3 * rounds
		if side == "kafka" {
			if err := reference.Available(); err != nil {
				b.Log(err)
				continue
			}
			times = 3 // Each round takes about half a minute.
		}
		for range times {
			begin := time.Now()
			scoped(b, func(t testing.TB) {
				c := startFresh(t, side)
				start.add(side, time.Since(begin))
				c.create(t, "orders", 6, 3)
				produceAndCommit(t, c.target, "orders")
			})
			whole.add(side, time.Since(begin))
			scoped(b, func(t testing.TB) { failover.add(side, failOver(t, startFresh(t, side))) })
		}
	}
	start.report(b, "start")
	whole.report(b, "whole test")
	failover.report(b, "failover")
	for b.Loop() {
	}
}

// failOver returns the time from the crash of a leader to the next record that is acknowledged with acks=all. The client
// retries as soon as franz-go permits.
func failOver(t testing.TB, c freshCluster) time.Duration {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c.create(t, "orders", 1, 3)
	client := c.client(t, kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }))
	if err := client.ProduceSync(ctx, kgo.StringRecord("before")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	leader, _, err := client.PartitionLeader("orders", 0)
	if err != nil {
		t.Fatal(err)
	}
	begin := time.Now()
	if err := c.kill(leader); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(ctx, kgo.StringRecord("after")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return time.Since(begin)
}
