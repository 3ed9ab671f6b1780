package mini_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
)

// committedValues are what a read_committed consumer sees of a topic until it has
// seen the value "end" in each partition.
func committedValues(ctx context.Context, t *testing.T, c *minikafka.Cluster, topic string, partitions int) []string {
	t.Helper()
	cl := client(t, c, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer cl.Close()
	var values []string
	for ends := 0; ends < partitions; {
		fs := cl.PollFetches(ctx)
		if err := fs.Err(); err != nil {
			t.Fatalf("consuming %s, after %d records and %d ends: %v", topic, len(values), ends, err)
		}
		fs.EachRecord(func(r *kgo.Record) {
			if v := string(r.Value); v == "end" {
				ends++
			} else {
				values = append(values, v)
			}
		})
	}
	return values
}

// TestTransactions: what is committed is seen, what is aborted is not, and offsets go
// with the transaction.
func TestTransactions(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("out", 2))
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	p := client(t, c, kgo.TransactionalID("tx"), kgo.DefaultProduceTopic("out"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	for i := range 6 {
		if err := p.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		for j := range 10 {
			p.Produce(ctx, kgo.StringRecord(fmt.Sprint(i, " ", j)), nil)
		}
		if err := p.Flush(ctx); err != nil {
			t.Fatal(err)
		}
		franz.AwaitPartitions(t, p, "out")
		if err := p.EndTransaction(ctx, kgo.TransactionEndTry(i%2 == 0)); err != nil {
			t.Fatal(err)
		}
	}
	readable := minikafka.Strings(c.Records("out"))
	if all := len(c.Leader("out", 0).Records("out", 0)) + len(c.Leader("out", 1).Records("out", 1)); all != 60 {
		t.Errorf("the leaders have %d records, want those of all transactions", all)
	}
	end(ctx, t, c, "out", 2)
	seen := map[string]int{}
	consumed := committedValues(ctx, t, c, "out", 2)
	for _, v := range consumed {
		seen[v]++
	}
	slices.Sort(readable)
	if slices.Sort(consumed); !slices.Equal(readable, consumed) {
		t.Errorf("after the last transaction Records gave %q, but a consumer read %q", readable, consumed)
	}
	for i := range 6 {
		for j := range 10 {
			want := 1 - i%2
			if v := fmt.Sprint(i, " ", j); seen[v] != want {
				t.Errorf("%q was seen %d times, want %d", v, seen[v], want)
			}
		}
	}
}

// end writes the record "end" to each partition.
func end(ctx context.Context, t *testing.T, c *minikafka.Cluster, topic string, partitions int32) {
	t.Helper()
	p := client(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for n := range partitions {
		if err := p.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: n, Value: []byte("end")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}
