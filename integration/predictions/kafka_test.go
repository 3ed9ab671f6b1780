package predictions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/base/notify"
)

const (
	// healthyFor is how long the producers work before each kill, and after the last restart.
	healthyFor = 10 * time.Second
	// downFor is how long a killed broker stays down. Kafka replaces it meanwhile.
	downFor = 20 * time.Second
)

// count is what has become of the records of a producer.
type count struct {
	sent, undelivered, lost, duplicated int
	longestSend                         time.Duration
}

// books has the result of each send. The index is the record's value.
type books struct {
	delivered   []bool
	longestSend time.Duration
}

// keep sends without a pause until working ends, so that a kill is likely to meet a request.
func (b *books) keep(ctx, working context.Context, send sender) {
	for working.Err() == nil {
		began := time.Now()
		err := send(ctx, strconv.Itoa(len(b.delivered)))
		b.delivered = append(b.delivered, err == nil)
		b.longestSend = max(b.longestSend, time.Since(began))
		if err != nil { // A producer that fails at once must not take the processor from the brokers.
			_ = notify.Sleep(working, 100*time.Millisecond)
		}
	}
}

// compare takes the number of stored copies of each value.
func (b *books) compare(copies map[string]int) count {
	c := count{sent: len(b.delivered), longestSend: b.longestSend}
	for i, isDelivered := range b.delivered {
		switch stored := copies[strconv.Itoa(i)]; {
		case !isDelivered:
			c.undelivered++
		case stored == 0:
			c.lost++
		case stored > 1:
			c.duplicated++
		}
	}
	return c
}

// countsOnKafka lets all producers send to topics of their own, while each broker is killed and restarted in turn.
// The brokers have their default timers, and no proxy or audit of minikafka takes part.
func countsOnKafka(t *testing.T) (counts []count) {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	c, err := reference.Start(ctx, reference.Config{Properties: map[string]string{"min.insync.replicas": "2"}})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	brokers := slices.Collect(maps.Values(c.Addrs()))
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(brokers...), kgo.MetadataMinAge(100*time.Millisecond))
	must(t, err)
	defer admin.Close()
	for i := range producers {
		_, err := admin.CreateTopic(ctx, 1, 3, nil, topicOf(i))
		must(t, err)
	}
	awaitFullISRs(ctx, t, admin)

	working, stop := context.WithCancel(ctx)
	defer stop()
	all := make([]books, len(producers))
	var sending sync.WaitGroup
	for i, p := range producers {
		send := p.connect(t, brokers, topicOf(i))
		sending.Go(func() { all[i].keep(ctx, working, send) })
	}
	for _, id := range c.Brokers() {
		_ = notify.Sleep(ctx, healthyFor)
		must(t, c.Kill(id))
		_ = notify.Sleep(ctx, downFor)
		must(t, c.Start(id))
		must(t, c.WaitHealthy(ctx))
		awaitFullISRs(ctx, t, admin)
	}
	_ = notify.Sleep(ctx, healthyFor)
	stop()
	sending.Wait()

	for i := range all {
		counts = append(counts, all[i].compare(copiesIn(ctx, t, brokers, topicOf(i))))
	}
	return counts
}

func topicOf(producer int) string { return fmt.Sprint("orders-", producer) }

func awaitFullISRs(ctx context.Context, t *testing.T, admin *kadm.Client) {
	for ctx.Err() == nil {
		topics, err := admin.ListTopics(ctx)
		lacksReplica := func(topic kadm.TopicDetail) bool { return len(topic.Partitions[0].ISR) < 3 }
		if err == nil && len(topics) == len(producers) && !slices.ContainsFunc(topics.Sorted(), lacksReplica) {
			return
		}
		_ = notify.Sleep(ctx, 200*time.Millisecond)
	}
	t.Fatal("timed out waiting for all replicas to be in sync")
}

// copiesIn counts each value in a topic, up to an end marker that it writes first.
func copiesIn(ctx context.Context, t *testing.T, brokers []string, topic string) map[string]int {
	const marker = "end"
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.DefaultProduceTopic(topic))
	must(t, err)
	defer client.Close()
	must(t, client.ProduceSync(ctx, kgo.StringRecord(marker)).FirstErr())
	copies := map[string]int{}
	for copies[marker] == 0 {
		fetches := client.PollFetches(ctx)
		must(t, fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { copies[string(r.Value)]++ })
	}
	return copies
}
