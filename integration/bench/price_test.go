package bench

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/cputime"
)

// cpuMs returns the processor time that the process uses during f. Earlier garbage does not count.
func cpuMs(f func()) float64 {
	runtime.GC()
	before := cputime.Used()
	f()
	return float64((cputime.Used() - before).Microseconds()) / 1000
}

// scope is a test that ends before its benchmark does.
type scope struct {
	testing.TB
	cleanups []func()
}

func (s *scope) Cleanup(f func()) { s.cleanups = append(s.cleanups, f) }

// scoped runs f, and then its cleanups.
func scoped(b testing.TB, f func(testing.TB)) {
	s := &scope{TB: b}
	defer func() {
		for i := len(s.cleanups) - 1; i >= 0; i-- {
			s.cleanups[i]()
		}
	}()
	f(s)
}

// BenchmarkWholeTest is the processor time of a typical test, with its client: it starts three
// brokers, produces 100 records to 6 partitions, reads them in a group, commits and closes.
// minikafka has its defaults, so the audit is on. A new process runs 30 of them, as that of a package
// does. Its heap is small, so garbage is collected often.
func BenchmarkWholeTest(b *testing.B) {
	const tests = 30
	each := func(start func(testing.TB) []string) float64 {
		return cpuMs(func() {
			for range tests {
				scoped(b, func(t testing.TB) { produceAndCommit(t, target{seeds: start(t)}, "orders") })
			}
		}) / tests
	}
	inNewProcesses(b, "CPU of a whole test", "ms", func() float64 {
		return each(func(t testing.TB) []string {
			return minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 6)).Addrs()
		})
	}, func() float64 {
		return each(func(t testing.TB) []string {
			c, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.SeedTopics(6, "orders"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.Close)
			return c.ListenAddrs()
		})
	})
}

// lastKey is that of the last record of [produceAndCommit].
const lastKey = "order-99"

func produceAndCommit(t testing.TB, cluster target, topic string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	records := make([]*kgo.Record, 100)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Key: fmt.Append(nil, "order-", i), Value: value(100)}
	}
	if err := cluster.client(t).ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := cluster.client(t, kgo.ConsumerGroup("readers-of-"+topic), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	for got := 0; got < len(records); {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		got += fetches.NumRecords()
	}
	if err := reader.CommitUncommittedOffsets(ctx); err != nil {
		t.Fatal(err)
	}
}

// BenchmarkReplicaAtRest is the heap, the stacks and the goroutines of one of 3,000 replicas,
// before and after its first record.
func BenchmarkReplicaAtRest(b *testing.B) {
	const partitions, replicas = 1000, 3000
	peer := startKfake(b)
	before := heap()
	peer.create(b, "many", partitions, 3)
	theirs := float64(heap()-before) / 1000 / partitions // it has one copy

	ours, c := startMinikafka(b)
	before, goroutines := heap(), runtime.NumGoroutine()
	measure := func(what string) {
		c.WaitHealthy()
		processor(2 * time.Second) // raft stops meanwhile
		idle := processor(time.Second)
		report(b, what, float64(heap()-before)/1000/replicas, theirs, "kB")
		b.Logf("%-40s %12.2f goroutines; all use %.1f %% of a core", what, float64(runtime.NumGoroutine()-goroutines)/replicas, idle)
	}
	c.CreateTopic("many", partitions)
	measure("replica without records")
	ours.fill(b, "many", partitions)
	measure("replica with a record")
	for b.Loop() {
	}
}

// fill writes one record to each partition.
func (t target) fill(b testing.TB, topic string, partitions int) {
	scoped(b, func(b testing.TB) {
		ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
		defer cancel()
		records := make([]*kgo.Record, partitions)
		for i := range records {
			records[i] = &kgo.Record{Topic: topic, Partition: int32(i), Value: value(100)}
		}
		if err := t.client(b, kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(ctx, records...).FirstErr(); err != nil {
			b.Fatal(err)
		}
	})
}
