package powercuts

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// This file has histories that the sample of seeds may miss.

// The sync for the high watermark waits behind that of the record, and must not save the record when that one is cut off.
func TestPowerCutDuringASlowSync(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1),
			minikafka.Topic("orders", 1, minikafka.TopicConfig("flush.messages", "1"), minikafka.TopicConfig("flush.ms", "100")))
		b := c.Broker(0)
		b.Produce("orders", 0, minikafka.Values("synced")...)
		b.Disk(minikafka.Disk{SlowSyncs: time.Minute})
		var sending sync.WaitGroup
		sending.Go(func() { _, _ = c.Unchecked().Brokers()[0].Produce("orders", 0, minikafka.Values("hung")...) })
		time.Sleep(time.Second)
		mustHold(t, b, "synced", "hung")

		b.PowerOff()
		sending.Wait()
		b.Restart()
		mustHold(t, b, "synced")
	})
}

func TestNewFlushMsMeetsTheDiskForEarlierRecords(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1))
		b := c.Broker(0)
		b.Produce("orders", 0, minikafka.Values("a book")...)
		b.Disk(minikafka.Disk{SlowSyncs: time.Minute})
		c.SetTopicConfig("orders", "flush.ms", "100")
		time.Sleep(time.Second)

		b.PowerOff()
		b.Restart()
		mustHold(t, b)
	})
}

// The append waits for the disk together with the sync for the deletion, which must neither delay nor save it.
func TestSendDoesNotWaitForTheSyncOfFlushMs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.AcceptLoss(), minikafka.Topic("clicks", 1),
			minikafka.Topic("orders", 1, minikafka.TopicConfig("flush.ms", "10")))
		b := c.Broker(0)
		b.Produce("orders", 0, minikafka.Values("deleted")...)
		time.Sleep(20 * ms) // The test ends before the first checkpoint, which would also wait for the disk.
		c.EmptyTopic("orders")
		b.Disk(minikafka.Disk{SlowWrites: 50 * ms, SlowSyncs: time.Minute})
		var sending sync.WaitGroup
		sending.Go(func() { b.Produce("clicks", 0, minikafka.Values("a click")...) }) // This keeps the disk busy.
		time.Sleep(20 * ms)

		began := time.Now()
		b.Produce("orders", 0, minikafka.Values("a book")...)
		if took := time.Since(began); took > 100*ms {
			t.Errorf("the send has taken %v, want two writes at most", took)
		}
		sending.Wait()
		b.PowerOff()
		b.Disk(minikafka.Disk{})
		b.Restart()
		mustHold(t, b)
	})
}

// The append shares its commit with the sync for another topic. That sync fails, and so must the record's own.
func TestRecordWhoseSyncFailsIsNotAcknowledged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.AcceptLoss(),
			minikafka.Topic("clicks", 1, minikafka.TopicConfig("flush.ms", "3")),
			minikafka.Topic("orders", 1, minikafka.TopicConfig("flush.messages", "1")))
		click, order := connect(t, c, "clicks"), connect(t, c, "orders")
		if err := errors.Join(click(), order()); err != nil {
			t.Fatal(err)
		}
		c.Broker(0).Disk(minikafka.Disk{SlowWrites: 5 * ms, FailSync: 1})
		var sending sync.WaitGroup
		sending.Go(func() { _ = click() }) // This keeps the disk busy.
		time.Sleep(ms)
		if order() == nil {
			t.Error("the record was acknowledged")
		}
		sending.Wait()
		c.Wait("the halt", func() bool { return c.Broker(0).State() == minikafka.Halted })
	})
}

// The log ends below its last synced entry, but has a record that no sync has saved.
func TestPowerCutAfterATruncationAndACrash(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.AcceptLoss(), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1),
			minikafka.TopicConfig("flush.ms", "200"), minikafka.TopicConfig("min.insync.replicas", "1")))
		b := c.Broker(0)
		c.Produce("orders", 0, minikafka.Values("first")...)
		release := c.HoldReplication("orders", 0)
		for _, value := range []string{"a", "b", "c", "d", "e"} {
			b.Produce("orders", 0, minikafka.Values(value)...)
		}
		time.Sleep(300 * ms)
		b.Crash()
		release()
		c.Produce("orders", 0, minikafka.Values("second")...)

		b.Disk(minikafka.Disk{SlowSyncs: time.Minute})
		b.Restart()
		time.Sleep(time.Second)
		c.Broker(1).Crash()
		b.Crash()
		b.Restart()
		time.Sleep(time.Second)
		mustHold(t, b, "first", "second")

		b.PowerOff()
		b.Disk(minikafka.Disk{})
		b.Restart()
		mustHold(t, b, "first", "a", "b", "c", "d", "e")
	})
}

// connect returns a function that sends one record to a topic, without retries.
func connect(t *testing.T, c *minikafka.Cluster, topic string) (send func() error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DefaultProduceTopic(topic),
		kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.ProducerLinger(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	time.AfterFunc(5*time.Second, client.Close) // This ends a send that waits for the halted broker.
	return func() error { return client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr() }
}

func mustHold(t *testing.T, b *minikafka.Node, want ...string) {
	t.Helper()
	if got := minikafka.Strings(b.Records("orders", 0)); !slices.Equal(got, want) {
		t.Fatalf("%v has %q, want %q", b, got, want)
	}
}
