package bench

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

// The tests of this file cause findings on purpose. Each has as many rounds as TestAuditUnderLoad has crashes.

func startLoad(t *testing.T, s safety, opts ...minikafka.Option) *load {
	return &load{safety: s, Cluster: minikafka.Start(t, append([]minikafka.Option{
		minikafka.Brokers(3), minikafka.Topic(loadTopic, loadPartitions), minikafka.Config("replica.lag.time.max.ms", "60000"),
	}, opts...)...)}
}

// Leaders acknowledge records that no follower has, and crash.
func TestAuditUnderLoadWithLosses(t *testing.T) {
	for _, records := range loadRecords(t) {
		for _, client := range loadClients {
			t.Run(fmt.Sprint(records, "/", client.name), func(t *testing.T) {
				l := startLoad(t, acksOne)
				l.Accept("lost")
				send := client.start(t, l)
				round := records / loadCrashes
				for i := range loadCrashes {
					partition := int32(i % loadPartitions)
					leader := l.WaitLeader(loadTopic, partition)
					release := l.HoldReplication(loadTopic, partition)
					go send(i*round, (i+1)*round)
					l.awaitDelivered(t, i*round+round/2)
					leader.Crash()
					release()
					l.awaitDelivered(t, (i+1)*round)
					leader.Restart()
					l.WaitHealthy()
				}
				report := l.Audit()
				copies, late := l.read(t, records)
				if !slices.Contains(copies, 0) {
					t.Fatal("no record was lost")
				}
				l.compare(t, report, copies)
				compareOrder(t, report, late)
			})
		}
	}
}

// Brokers refuse some requests of librdkafka, which has several in flight.
func TestAuditUnderLoadWithReorderings(t *testing.T) {
	for _, records := range loadRecords(t) {
		t.Run(fmt.Sprint(records), func(t *testing.T) {
			l := startLoad(t, acksAll)
			send := loadWithLibrdkafka(t, l)
			round := records / loadCrashes
			for i := range loadCrashes {
				l.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "NOT_ENOUGH_REPLICAS", DelayAnswer: 20 * time.Millisecond})
				send(i*round, (i+1)*round)
				l.awaitDelivered(t, (i+1)*round)
			}
			report := l.Audit()
			copies, late := l.read(t, records)
			l.compare(t, report, copies)
			compareOrder(t, report, late)
			want := int64(len(slices.DeleteFunc(late, func(is bool) bool { return !is })))
			noted := strings.Contains(strings.Join(report.Limits, " "), "order of older records")
			if got := report.Count(audit.Reordered); got == 0 || (got != want && !noted) {
				t.Errorf("the audit calls %d records reordered, want %d:\n%v", got, want, report)
			}
			t.Logf("%d records are reordered", want)
		})
	}
}

// A producer without retries gives all records the same value.
func TestAuditUnderLoadWithEqualValues(t *testing.T) {
	for _, records := range loadRecords(t) {
		t.Run(fmt.Sprint(records), func(t *testing.T) {
			l := startLoad(t, acksAll)
			producer := target{seeds: l.Addrs()}.client(t, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond))
			var failed atomic.Int64
			count := func(_ *kgo.Record, err error) {
				if err != nil {
					failed.Add(1)
				}
			}
			faults := []minikafka.Fault{{APIs: []string{"Produce"}, Effect: minikafka.LoseAnswer}, {APIs: []string{"Produce"}, Error: "INVALID_RECORD"}}
			for i := range loadCrashes {
				l.Fault(faults[i%len(faults)])
				for range records / loadCrashes {
					producer.Produce(t.Context(), &kgo.Record{Topic: loadTopic, Value: loadValue(0)}, count)
				}
				must(t, producer.Flush(t.Context()))
			}
			r := l.Audit()
			// The client also fails the records that wait behind a failed batch, and that no broker sees.
			found := r.Count(audit.Abandoned, audit.UnknownStored)
			t.Logf("%d sends have failed; the audit names %d, and has not judged %q", failed.Load(), found, r.Unjudged)
			if r.Count(audit.Kinds()...) != found || found > failed.Load() || (found == 0 && len(r.Unjudged) == 0) {
				t.Error(r)
			}
		})
	}
}

// In each round an unclean election loses a marker, and the next transaction ends in the other way.
func TestAuditUnderLoadWithLostMarkers(t *testing.T) {
	for _, records := range loadRecords(t) {
		t.Run(fmt.Sprint(records), func(t *testing.T) {
			c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(loadTopic, 1, minikafka.Replicas(0, 0, 1)))
			c.Accept("lost")
			c.MoveTransactionCoordinator("load", 2)
			producer := target{seeds: c.Addrs()[2:]}.client(t, kgo.TransactionalID("load"), kgo.TransactionTimeout(loadPatience),
				kgo.MetadataMinAge(10*time.Millisecond), kgo.AlwaysRetryEOF())
			var committed []bool // by record, as the producer was told
			send := func(n int, commit bool, beforeEnd func()) {
				must(t, producer.BeginTransaction())
				batch := make([]*kgo.Record, n)
				for i := range batch {
					batch[i] = &kgo.Record{Topic: loadTopic, Value: loadValue(len(committed))}
					committed = append(committed, commit)
				}
				must(t, producer.ProduceSync(t.Context(), batch...).FirstErr())
				beforeEnd()
				must(t, producer.EndTransaction(t.Context(), kgo.TransactionEndTry(commit)))
				c.Wait("the marker", func() bool { return len(c.Transaction("load").Partitions) == 0 })
			}
			round := records / loadCrashes
			for i := range loadCrashes {
				leader := c.WaitLeader(loadTopic, 0)
				follower := c.Broker(1 - leader.ID())
				commit := i%2 == 0
				send(round/10, commit, func() {
					follower.Crash()
					c.WaitISR(loadTopic, 0, leader.ID())
				})
				leader.Crash()
				follower.Restart()
				c.Elect(loadTopic, 0, true)
				leader.Restart()
				c.WaitHealthy()
				send(round-round/10, !commit, func() {})
			}
			send(1, true, func() {})

			want := map[audit.Kind]int64{}
			for n, isRead := range readCommitted(t, c, len(committed)) {
				switch {
				case committed[n] && !isRead:
					want[audit.Lost]++
				case !committed[n] && isRead:
					want[audit.AbortedRead]++
				}
			}
			r := c.Audit()
			t.Logf("the records are %v", want)
			for _, kind := range audit.Kinds() {
				if r.Count(kind) != want[kind] || len(want) != 2 || len(r.Unjudged) > 0 {
					t.Fatalf("the audit calls %d records %s, want %d:\n%v", r.Count(kind), kind, want[kind], r)
				}
			}
		})
	}
}

// readCommitted returns which records a read_committed consumer gets. It must get the last one.
func readCommitted(t *testing.T, c *minikafka.Cluster, records int) []bool {
	ctx, cancel := context.WithTimeout(t.Context(), loadPatience)
	defer cancel()
	consumer := target{seeds: c.Addrs()}.client(t, kgo.ConsumeTopics(loadTopic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	isRead := make([]bool, records)
	for !isRead[records-1] {
		fetches := consumer.PollFetches(ctx)
		must(t, fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { isRead[loadNumber(t, r.Value)] = true })
	}
	return isRead
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
