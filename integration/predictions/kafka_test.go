package predictions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/base/notify"
)

const (
	// healthyFor is how long the producers work before each fault, and after the last restart.
	healthyFor = 10 * time.Second
	// downFor is how long a killed broker stays down. Kafka replaces it meanwhile.
	downFor = 20 * time.Second
)

// countsOnKafka lets all producers send to topics of their own, while each broker in turn is killed, and later shut down
// gracefully. A preferred election follows each restart.
// The brokers have their default timers, and no proxy or audit of minikafka takes part.
func countsOnKafka(t *testing.T) (counts []count) {
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
	defer cancel()
	c, err := reference.Start(ctx, reference.Config{Properties: map[string]string{"min.insync.replicas": "2"}})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	brokers := slices.Collect(maps.Values(c.Addrs()))
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(brokers...), kgo.MetadataMinAge(100*time.Millisecond))
	must(t, err)
	defer admin.Close()
	for i, p := range producers {
		_, err := admin.CreateTopic(ctx, int32(p.partitions()), 3, nil, topicOf(i))
		must(t, err)
	}
	awaitFullISRs(ctx, t, admin)

	working, stop := context.WithCancel(ctx)
	defer stop()
	all := make([]books, len(producers))
	var sending sync.WaitGroup
	for i, p := range producers {
		send := p.connect(t, brokers, topicOf(i))
		sending.Go(func() { all[i].keep(ctx, working, p.traffic, send) })
	}
	restart := func(id int32) {
		must(t, c.Start(id))
		must(t, c.WaitHealthy(ctx))
		awaitFullISRs(ctx, t, admin)
		_, err := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
		must(t, err)
	}
	for _, id := range c.Brokers() {
		_ = notify.Sleep(ctx, healthyFor)
		must(t, c.Kill(id))
		_ = notify.Sleep(ctx, downFor)
		restart(id)

		_ = notify.Sleep(ctx, healthyFor)
		must(t, c.Stop(ctx, id))
		restart(id)
	}
	_ = notify.Sleep(ctx, healthyFor)
	stop()
	sending.Wait()

	for i, p := range producers {
		counts = append(counts, all[i].compare(offsetsIn(ctx, t, brokers, topicOf(i), p.partitions())))
	}
	return counts
}

func topicOf(producer int) string { return fmt.Sprint("orders-", producer) }

func awaitFullISRs(ctx context.Context, t *testing.T, admin *kadm.Client) {
	for ctx.Err() == nil {
		topics, err := admin.ListTopics(ctx)
		areFull := true
		topics.EachPartition(func(p kadm.PartitionDetail) { areFull = areFull && len(p.ISR) == 3 })
		if err == nil && len(topics) == len(producers) && areFull {
			return
		}
		_ = notify.Sleep(ctx, 200*time.Millisecond)
	}
	t.Fatal("timed out waiting for all replicas to be in sync")
}

// offsetsIn returns the offsets of each value in a topic, up to an end marker that it first writes to each partition.
func offsetsIn(ctx context.Context, t *testing.T, brokers []string, topic string, partitions int) map[string][]int64 {
	const marker = "end"
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must(t, err)
	defer client.Close()
	for partition := range int32(partitions) {
		must(t, client.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(marker)}).FirstErr())
	}
	offsets := map[string][]int64{}
	for len(offsets[marker]) < partitions {
		fetches := client.PollFetches(ctx)
		must(t, fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { offsets[string(r.Value)] = append(offsets[string(r.Value)], r.Offset) })
	}
	return offsets
}
