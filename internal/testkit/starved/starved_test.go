package starved

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/cluster"
)

var starve = flag.Bool("starve", false, "run the tests that keep the processor busy")

// patience limits the waits of the tests and their clients, which are as slow as the cluster.
const patience = 5 * time.Minute

func needFlag(t *testing.T) {
	t.Helper()
	if !*starve {
		t.Skip("needs -starve")
	}
}

// work is what a test does with a cluster.
type work struct {
	controllers, partitions int
	// delay, if set, slows down all links.
	delay time.Duration
	// ready, if set, is called when the cluster has started.
	ready func()
	// more reports whether to write another record to each partition.
	more func(round int) bool
}

func rounds(n int) func(int) bool { return func(round int) bool { return round < n } }

// run starts a cluster, writes to it without retries, and checks that nothing has changed.
func (w work) run(t *testing.T) {
	o := cluster.NewOptions()
	o.Brokers, o.Controllers, o.WaitTimeout, o.CheckInvariants = 3, w.controllers, patience, true
	o.Configs = map[string]string{"min.insync.replicas": "2"}
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: w.partitions}}
	o.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	c, err := mini.New(o)
	must(t, err)
	defer func() { must(t, c.Close()) }()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.RequestRetries(0),
		kgo.ProduceRequestTimeout(patience), kgo.RequestTimeoutOverhead(patience), kgo.DialTimeout(patience))
	must(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	admin := kadm.NewClient(client)
	admin.SetTimeoutMillis(int32(patience.Milliseconds()))

	epoch := controllerEpoch(ctx, t, client)
	if w.delay > 0 {
		delayAllLinks(t, c, w.delay)
	}
	if w.ready != nil {
		w.ready()
	}
	for round := 0; w.more(round); round++ {
		var records []*kgo.Record
		for p := range int32(w.partitions) {
			records = append(records, &kgo.Record{Partition: p, Value: fmt.Append(nil, round)})
		}
		must(t, client.ProduceSync(ctx, records...).FirstErr())
		_, err := admin.CreateTopic(ctx, 1, 3, nil, fmt.Sprint("round-", round))
		must(t, err)
	}
	if now := controllerEpoch(ctx, t, client); now != epoch {
		t.Errorf("the controllers' epoch has changed from %d to %d", epoch, now)
	}
	for p := range int32(w.partitions) {
		if state, err := c.Partition("orders", p); err != nil || state.PartitionEpoch != 0 {
			t.Fatalf("the leader or the ISR has changed: %+v, %v", state, err)
		}
	}
}

func delayAllLinks(t *testing.T, c *mini.Cluster, delay time.Duration) {
	t.Helper()
	nodes := slices.Concat(c.Brokers(), c.Controllers())
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to {
				must(t, c.Delay(from, to, delay, 0))
			}
		}
	}
}

func controllerEpoch(ctx context.Context, t *testing.T, client *kgo.Client) int32 {
	t.Helper()
	q := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
	}}}
	resp, err := q.RequestWith(ctx, client)
	must(t, err)
	must(t, kerr.ErrorForCode(resp.ErrorCode))
	return resp.Topics[0].Partitions[0].LeaderEpoch
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestManyClusters is meant for the race detector.
func TestManyClusters(t *testing.T) {
	needFlag(t)
	var all sync.WaitGroup
	for i := range 32 {
		w := work{controllers: 1 + i%2*2, partitions: 20, more: rounds(5)}
		all.Go(func() { t.Run(fmt.Sprint(i), w.run) })
	}
	all.Wait()
}

func TestBusyGoroutines(t *testing.T) {
	needFlag(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var done atomic.Bool
	defer done.Store(true)
	spin := func() {
		for range 64 {
			go func() {
				for !done.Load() {
					continue
				}
			}()
		}
	}
	work{controllers: 3, partitions: 3, ready: spin, more: func(round int) bool {
		done.Store(round == 2)
		return !done.Load()
	}}.run(t)
}
