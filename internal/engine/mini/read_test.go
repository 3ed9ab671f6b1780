package mini_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/cluster"
)

// readOn returns the values of the next records.
func readOn(t *testing.T, c *minikafka.Cluster, r *cluster.Reading) string {
	t.Helper()
	records, err := c.Unchecked().Read(r)
	if err != nil {
		t.Fatal(err)
	}
	return values(records)
}

func TestReadBitByBit(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 3))
	large := strings.Repeat("x", 700_000)
	for range 3 {
		c.Produce("orders", 0, minikafka.Values(large)...)
	}
	c.Produce("orders", 2, minikafka.Values("last")...)
	r := &cluster.Reading{Topic: "orders"}
	if got := readOn(t, c, r); len(got) != 2*len(large)+1 {
		t.Errorf("the first part has %d bytes, want two of three records", len(got))
	}
	c.Produce("orders", 0, minikafka.Values("new")...) // after the reading has begun
	if got := readOn(t, c, r); !strings.HasSuffix(got, "last") || len(got) != len(large)+1+len("last") {
		t.Errorf("the second part has %d bytes, want the third record and the next partition", len(got))
	}
	for range 2 {
		if got := readOn(t, c, r); got != "" {
			t.Errorf("read %q after the end", got)
		}
	}
}

func TestReadFollows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 2), minikafka.Topic("other", 1), minikafka.InMemory())
		committed, all := &cluster.Reading{Topic: "orders", Follow: true}, &cluster.Reading{Topic: "orders", Follow: true, Uncommitted: true}
		p := client(t, c, kgo.TransactionalID("tx"), kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for _, tx := range []struct {
			value string
			end   kgo.TransactionEndTry
		}{{"aborted", kgo.TryAbort}, {"committed", kgo.TryCommit}} {
			if err := p.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			if err := p.ProduceSync(t.Context(), &kgo.Record{Partition: 1, Value: []byte(tx.value)}).FirstErr(); err != nil {
				t.Fatal(err)
			}
			if got := readOn(t, c, all); got != tx.value {
				t.Errorf("read %q of an open transaction, want %q", got, tx.value)
			}
			if got := readOn(t, c, committed); got != "" {
				t.Errorf("read %q of an open transaction", got)
			}
			franz.AwaitPartitions(t, p, "orders")
			if err := p.EndTransaction(t.Context(), tx.end); err != nil {
				t.Fatal(err)
			}
		}
		if got := readOn(t, c, committed); got != "committed" {
			t.Errorf("read %q, want the committed record", got)
		}

		// The leader loses its last record, and the next one gets the same offset.
		leader := c.Leader("orders", 0)
		release := c.HoldReplication("orders", 0)
		c.Broker(1 - leader.ID()).Crash()
		c.WaitISR("orders", 0, leader.ID())
		c.Produce("orders", 0, minikafka.Values("lost")...)
		if got := readOn(t, c, committed); got != "lost" {
			t.Errorf("read %q before the loss", got)
		}
		leader.Crash()
		c.Broker(1 - leader.ID()).Restart()
		c.Elect("orders", 0, true)
		release()
		if got := readOn(t, c, committed); got != "" {
			t.Errorf("read %q after the loss", got)
		}
		c.Produce("orders", 0, minikafka.Values("next")...)
		if got := readOn(t, c, committed); got != "next" {
			t.Errorf("read %q after the loss, want the next record", got)
		}
		c.DeleteTopic("orders")
		if _, err := c.Unchecked().Read(committed); !errors.Is(err, cluster.ErrUnknownTopic) {
			t.Errorf("reading a deleted topic: %v", err)
		}
	})
}

// TestReadAfterFailover reads from a new leader before its followers have told it how far they are.
func TestReadAfterFailover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.InMemory())
		c.Produce("orders", 0, minikafka.Values("paid")...)
		for _, from := range c.Brokers() {
			for _, to := range c.Brokers() {
				if from != to {
					c.Delay(from, to, 10*time.Millisecond, 0)
				}
			}
		}
		c.Leader("orders", 0).Crash()
		if got := values(c.Records("orders", 0)); got != "paid" {
			t.Errorf("read %q", got)
		}
	})
}

// While all nodes are down there is no metadata, and a controller that starts has only the beginning of it at first.
func TestReadWhileAllNodesRestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 3), minikafka.InMemory())
		c.Produce("orders", 2, minikafka.Values("paid")...)
		nodes := append(c.Controllers(), c.Brokers()...)
		for _, n := range nodes {
			n.Crash()
		}
		read := make(chan string)
		go func() {
			records, err := c.Unchecked().Records("orders")
			if err != nil {
				t.Error(err)
			}
			read <- values(records)
		}()
		synctest.Wait()
		for _, n := range nodes {
			n.Restart()
		}
		if got := <-read; got != "paid" {
			t.Errorf("read %q", got)
		}
	})
}

func TestReadFromAnOffset(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("placed", "paid")...)
	if got := readOn(t, c, &cluster.Reading{Topic: "orders", Next: map[int32]int64{0: 1}}); got != "paid" {
		t.Errorf("read %q", got)
	}
}

func TestReadEachRangeOfOffsets(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	all := []string{"a", "b", "c", "d", "e", "f"}
	for batch := range slices.Chunk(all, 3) {
		c.Produce("orders", 0, minikafka.Values(batch...)...)
	}
	for to := range int64(len(all) + 1) {
		for from := range to + 1 {
			records, err := c.Unchecked().Read(&cluster.Reading{Topic: "orders", Next: map[int32]int64{0: from}, Ends: map[int32]int64{0: to}})
			if got := minikafka.Strings(records); err != nil || !slices.Equal(got, all[from:to]) {
				t.Errorf("from %d to %d: read %q, %v", from, to, got, err)
			}
		}
	}
}

func TestTopicsAreKnownWhileAllNodesAreDown(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	for _, n := range append(c.Controllers(), c.Brokers()...) {
		n.Crash()
	}
	if _, err := c.Unchecked().Leader("orders", 0); !errors.Is(err, cluster.ErrNoLeader) {
		t.Errorf("Leader: got %v, want %v", err, cluster.ErrNoLeader)
	}
	if _, err := c.Unchecked().Leader("oders", 0); !errors.Is(err, cluster.ErrUnknownTopic) {
		t.Errorf("Leader of a misspelt topic: got %v, want %v", err, cluster.ErrUnknownTopic)
	}
	if p := c.Partition("orders", 0); len(p.Replicas) != 1 || p.HighWatermark != -1 {
		t.Errorf("the partition is %+v, want one replica without a log", p)
	}
	if topics := c.Topics(); len(topics) != 1 {
		t.Errorf("the topics are %q", topics)
	}
}
