package defects_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// idempotent is for a producer that neither loses nor duplicates records.
func idempotent() *sarama.Config {
	conf := sarama.NewConfig()
	conf.Producer.Idempotent = true
	conf.Producer.RequiredAcks = sarama.WaitForAll
	conf.Net.MaxOpenRequests = 1
	return conf
}

// A partition gets another leader, and the old one keeps running. From then on, the producer sends every record to the
// old leader first, which refuses it. No record is lost, but each takes 100 ms longer, until the producer is restarted.
func TestSaramaNeverLeavesTheOldLeader(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)))
	c.Broker(0).Shutdown()
	c.Broker(0).Restart()
	c.WaitISR("orders", 0) // and broker 1 still leads
	conf := idempotent()
	conf.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer(c.Addrs(), conf)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	send := func(value string) {
		if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(value)}); err != nil {
			t.Fatal(err)
		}
	}
	send("before")

	c.Elect("orders", 0, false)
	refused := c.Fault(faults.Fault{APIs: []string{"Produce"}, Brokers: []int32{1}, Effect: faults.Observe, Count: faults.Always})
	for i := range 20 {
		send(strconv.Itoa(i))
	}
	if refused.Hits() != 20 {
		t.Errorf("the old leader got %d of 20 records", refused.Hits())
	}
	if report := c.Audit(); len(report.Findings) > 0 {
		t.Error(report)
	}
}

// An application closes its producer, which sends what it still has. But records that were refused once, as after an
// election, are given up, although the producer could send them again.
func TestSaramaGivesUpRecordsWhenClosed(t *testing.T) {
	t.Parallel()
	const partitions = 20 // it is chance which of them lose their record
	c := minikafka.Start(t, minikafka.Topic("orders", partitions))
	conf := idempotent()
	conf.Producer.Partitioner = sarama.NewManualPartitioner
	conf.Producer.Retry.Backoff = time.Second // so that Close comes before
	producer, err := sarama.NewAsyncProducer(c.Addrs(), conf)
	if err != nil {
		t.Fatal(err)
	}
	refusals := make([]faults.Fault, partitions)
	for i := range refusals {
		refusals[i] = faults.Fault{APIs: []string{"Produce"}, Partitions: []int32{int32(i)}, Error: "NOT_LEADER_OR_FOLLOWER"}
	}
	refused := c.Fault(refusals...)
	for i := range int32(partitions) {
		producer.Input() <- &sarama.ProducerMessage{Topic: "orders", Partition: i, Value: sarama.StringEncoder(strconv.Itoa(int(i)))}
	}
	refused.Wait(partitions)

	failed := sarama.ProducerErrors(nil)
	if err := producer.Close(); !errors.As(err, &failed) || !errors.Is(failed[0], sarama.ErrShuttingDown) {
		t.Errorf("Close returns %v", err)
	}
	report := c.Audit()
	t.Log(report)
	if abandoned := report.Count(audit.Abandoned); abandoned == 0 || abandoned != int64(len(failed)) {
		t.Errorf("%d records were abandoned, and %d failed", abandoned, len(failed))
	}
	for _, f := range report.Findings {
		if !strings.Contains(f.Remedy, "wait for the send's result") || strings.Contains(f.Remedy, "Retry for") {
			t.Errorf("the remedy is %q", f.Remedy)
		}
	}
	unwrapped := strings.Join(strings.Fields(strings.ReplaceAll(report.String(), "//", "")), " ")
	if !strings.Contains(unwrapped, "which fails the records that wait for a retry") {
		t.Error("the safe config does not warn of Close")
	}
}

// A group reads two records before an election, and three after it. sarama commits the position behind them, but with the
// epoch of the last commit before. To another client, records seem to be lost, and it goes back to the election.
func TestSaramaCommitsAnOldEpoch(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("0", "1")...)
	read := func() int64 {
		consumer, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"),
			kgo.DisableAutoCommit())
		if err != nil {
			t.Fatal(err)
		}
		defer consumer.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		var records []*kgo.Record
		for len(records) == 0 && ctx.Err() == nil {
			records = consumer.PollFetches(ctx).Records()
		}
		if err := consumer.CommitUncommittedOffsets(ctx); err != nil {
			t.Fatal(err)
		}
		return records[0].Offset
	}
	read()
	c.Broker(0).Shutdown()
	c.Broker(0).Restart()
	c.Produce("orders", 0, minikafka.Values("2", "3", "4")...)

	client, err := sarama.NewClient(c.Addrs(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	offsets, err := sarama.NewOffsetManagerFromClient("billing", client) // consumer groups use it too
	if err != nil {
		t.Fatal(err)
	}
	defer offsets.Close()
	partition, err := offsets.ManagePartition("orders", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer partition.AsyncClose()
	partition.MarkOffset(5, "")
	offsets.Commit()
	c.Produce("orders", 0, minikafka.Values("5")...)
	if next := read(); next != 2 {
		t.Errorf("the next record has offset %d, not 2", next)
	}
	if report := c.Audit(); len(report.Findings) > 0 {
		t.Error(report)
	}
}

// receive waits for acknowledgements, and reports whether all have come.
func receive[T any](from <-chan T, count int) bool {
	deadline := time.After(10 * time.Second)
	for range count {
		select {
		case <-from:
		case <-deadline:
			return false
		}
	}
	return true
}

// The first record is refused, as after an election. While it is on its way, the application sends a hundred more, and they
// are stored before it.
func TestSaramaReordersAfterRefusal(t *testing.T) {
	t.Parallel()
	testReordering(t, "github.com/IBM/sarama@v1.47.0", func(c *minikafka.Cluster) *minikafka.FaultHandle {
		return c.Fault(faults.Fault{APIs: []string{"Produce"}, Error: "NOT_LEADER_OR_FOLLOWER", DelayRequest: faults.UntilRemoved})
	})
}

// The same with a later release, when the leader crashes: the connection is lost, and the next broker refuses the first
// record once because it does not lead yet.
func TestSaramaReordersAfterCrash(t *testing.T) {
	t.Parallel()
	testReordering(t, "github.com/IBM/sarama@v1.60.0", func(c *minikafka.Cluster) *minikafka.FaultHandle {
		first := c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.CloseBeforeWork, DelayRequest: faults.UntilRemoved})
		c.Fault(faults.Fault{APIs: []string{"Produce"}, Error: "NOT_LEADER_OR_FOLLOWER"})
		return first
	})
}

// testReordering expects that a fault of the first record reorders it with the affected release, and not with the current one.
func testReordering(t *testing.T, release string, fault func(*minikafka.Cluster) *minikafka.FaultHandle) {
	t.Helper()
	affected, reordered := alsoWith(t, release), false
	for try := 0; try < 8 && !reordered; try++ { // it depends on sarama's goroutines, but happens most times
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
		reordered = sendBehind(t, c, fault(c))
	}
	if reordered != affected {
		t.Errorf("the first record was reordered: %v", reordered)
	}
}

// sendBehind sends a record, and a hundred more while a fault delays it. It reports whether the first one was stored behind
// others. The producer has one request in flight, so that records stay in order.
func sendBehind(t *testing.T, c *minikafka.Cluster, first *minikafka.FaultHandle) (reordered bool) {
	t.Helper()
	conf := sarama.NewConfig()
	conf.Net.MaxOpenRequests = 1
	conf.Producer.RequiredAcks = sarama.WaitForAll
	conf.Producer.Return.Successes = true
	producer, err := sarama.NewAsyncProducer(c.Addrs(), conf)
	if err != nil {
		t.Fatal(err)
	}
	send := func(value string) {
		producer.Input() <- &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(value)}
	}
	send("first")
	first.Wait(1)
	for i := range 100 {
		send(strconv.Itoa(i))
	}
	first.Remove()
	if !receive(producer.Successes(), 101) {
		t.Log("a record was never sent, as in TestSaramaForgetsToSend")
		return false // without Close, which would wait forever
	}
	defer producer.Close()

	report := c.Audit()
	t.Log(report)
	found := report.Find(audit.Reordered)
	return len(found) == 1 && found[0].Records[0].Value == "first"
}

// The connection is lost while the first record is on its way. The second comes while the first is sent again, and the
// producer never sends it. No broker hears of it, so the audit has nothing to report.
func TestSaramaForgetsToSend(t *testing.T) {
	t.Parallel()
	affected := alsoWith(t, "github.com/IBM/sarama@v1.60.0")
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	conf := sarama.NewConfig()
	conf.Producer.Return.Successes = true
	conf.Producer.Retry.Backoff = 10 * time.Millisecond
	producer, err := sarama.NewAsyncProducer(c.Addrs(), conf)
	if err != nil {
		t.Fatal(err)
	}
	send := func(value string) {
		producer.Input() <- &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(value)}
	}
	for range 50 { // it depends on the broker that sarama asks for metadata, which is chance
		c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.CloseBeforeWork})
		again := c.Fault(faults.Fault{APIs: []string{"Produce"}, DelayAnswer: faults.UntilRemoved})
		send("first")
		again.Wait(1)
		send("second")
		time.Sleep(50 * time.Millisecond) // Nothing shows when sarama has queued it.
		again.Remove()
		if !receive(producer.Successes(), 1) {
			t.Fatal("the first record was not acknowledged")
		}
		select {
		case <-producer.Successes():
		case <-time.After(5 * time.Second):
			if report := c.Audit(); !affected || len(report.Findings) > 0 {
				t.Errorf("the second record was not sent\n%v", report)
			}
			return // without Close, which would wait forever
		}
	}
	producer.Close()
	if affected {
		t.Error("all records were sent")
	}
}

// An application passes two records to SendMessages in a transaction, and they travel in separate batches. The broker refuses
// the first, which is too large. The producer must not send the second any more, but waits for each of its retries before it
// gives up. With the 3,000 retries of the safe config, the call hangs for five minutes.
func TestSaramaRetriesInAFailedTransaction(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1, minikafka.TopicConfig("max.message.bytes", "1000")))
	var backoffs atomic.Int64
	conf := idempotent()
	conf.Producer.Transaction.ID = "shop"
	conf.Producer.Return.Successes = true
	conf.Producer.Flush.MaxMessages = 1
	conf.Producer.Retry.Max = 20
	conf.Producer.Retry.BackoffFunc = func(int, int) time.Duration {
		backoffs.Add(1)
		return conf.Producer.Retry.Backoff
	}
	producer, err := sarama.NewSyncProducer(c.Addrs(), conf)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.BeginTxn(); err != nil {
		t.Fatal(err)
	}
	order := func(value string) *sarama.ProducerMessage {
		return &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(value)}
	}
	if _, _, err := producer.SendMessage(order("first")); err != nil {
		t.Fatal(err)
	}

	backoffs.Store(0)
	requests := c.Fault(faults.Fault{
		APIs: []string{"Produce"}, Count: faults.Always,
		DelayRequest: 300 * time.Millisecond, // until the second record is queued
	})
	err = producer.SendMessages([]*sarama.ProducerMessage{order(strings.Repeat("x", 2000)), order("a book")})
	if failed, _ := errors.AsType[sarama.ProducerErrors](err); len(failed) != 2 || !errors.Is(failed[0], sarama.ErrMessageSizeTooLarge) {
		t.Fatalf("SendMessages returns %v", err)
	}
	if backoffs.Load() != int64(conf.Producer.Retry.Max) || requests.Hits() != 1 {
		t.Errorf("the producer has waited for %d retries, and has sent %d requests", backoffs.Load(), requests.Hits())
	}
}
