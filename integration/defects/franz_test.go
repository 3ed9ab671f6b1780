package defects_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// A consumer has read three records when the power fails, and they are lost. Four new ones take their offsets. The
// consumer does not notice, and continues with the fourth. It takes brokers that name a leader without an epoch while
// there is none: Redpanda does so, Apache Kafka does not.
func TestFranzMissesATruncation(t *testing.T) {
	t.Parallel()
	affected := alsoWith(t, "github.com/twmb/franz-go@v1.21.2")
	c := minikafka.Start(t, minikafka.Brokers(2))
	coordinator := c.Coordinator("billing")
	leader := c.Broker(1 - coordinator.ID())
	c.CreateTopic("orders", 1, minikafka.Replicas(0, leader.ID()))
	c.Produce("orders", 0, minikafka.Values("a", "b", "c")...)
	quick := func(int) time.Duration { return 20 * time.Millisecond }
	consumer, err := kgo.NewClient(kgo.SeedBrokers(coordinator.Addr()), kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"),
		kgo.MetadataMinAge(quick(0)), kgo.RetryBackoffFn(quick))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	read := func(records int) {
		for records > 0 && ctx.Err() == nil {
			records -= consumer.PollFetches(ctx).NumRecords()
		}
	}
	read(3)

	refreshed := c.Fault(faults.Fault{
		APIs: []string{"Metadata"}, Topic: "orders", Count: faults.Always,
		Handle: func(r *faults.Request) (kmsg.Response, error) {
			resp, err := r.Work()
			if m, ok := resp.(*kmsg.MetadataResponse); ok {
				p := &m.Topics[0].Partitions[0]
				p.ErrorCode, p.Leader, p.LeaderEpoch = 0, leader.ID(), -1
			}
			return resp, err
		},
	})
	leader.PowerOff()
	refreshed.Wait(10)
	fetches := c.Fault(faults.Fault{APIs: []string{"Fetch"}, Count: faults.Always, DelayRequest: faults.UntilRemoved})
	leader.Restart()
	c.Produce("orders", 0, minikafka.Values("d", "e", "f", "g")...)
	t.Logf("The consumer has tried %d fetches meanwhile.", fetches.Hits())
	fetches.Remove()
	time.AfterFunc(time.Second, refreshed.Remove) // later releases wait for this
	read(1)
	if err := consumer.CommitUncommittedOffsets(ctx); err != nil {
		t.Fatal(err)
	}

	report := c.Audit()
	t.Log(report)
	if skipped := report.Count(audit.Skipped); affected && skipped != 3 || !affected && skipped != 0 {
		t.Errorf("%d records were skipped", skipped)
	}
}

// A consumer with read_committed has passed an aborted record. After the next election it reports that records were
// lost. The audit knows that none were.
func TestFranzReportsAFalseLoss(t *testing.T) {
	t.Parallel()
	affected := alsoWith(t, "github.com/twmb/franz-go@v1.22.2")
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("first")...)
	consumer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()), kgo.ConsumeTopics("orders"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	if n := consumer.PollFetches(t.Context()).NumRecords(); n != 1 {
		t.Fatalf("read %d records, not 1", n)
	}
	elect := func() {
		c.Broker(0).Shutdown()
		c.Broker(0).Restart()
	}
	elect()

	begin := func(id string) *kgo.Client {
		producer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()), kgo.DefaultProduceTopic("orders"), kgo.TransactionalID(id))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(producer.Close)
		if err := producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := producer.ProduceSync(t.Context(), kgo.StringRecord(id)).FirstErr(); err != nil {
			t.Fatal(err)
		}
		return producer
	}
	aborted := begin("aborted")
	open := begin("open") // the consumer waits before this record
	end := func(producer *kgo.Client, how kgo.TransactionEndTry) {
		if err := producer.EndTransaction(t.Context(), how); err != nil {
			t.Fatal(err)
		}
	}
	end(aborted, kgo.TryAbort)
	c.WaitRequest(faults.Fault{APIs: []string{"Fetch"}, Match: func(r kmsg.Request) bool {
		topics := r.(*kmsg.FetchRequest).Topics
		return len(topics) > 0 && topics[0].Partitions[0].FetchOffset == 2
	}})
	elect()
	end(open, kgo.TryCommit)

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	loss := (*kgo.ErrDataLoss)(nil)
	if err := consumer.PollFetches(ctx).Err(); errors.As(err, &loss) != affected {
		t.Errorf("the consumer reports %v", err)
	}
	if report := c.Audit(); len(report.Findings) > 0 {
		t.Error(report)
	}
}

// A producer sends its first record for a topic before it notes that topic's partitions. A commit in between finds no partition
// in the transaction, and reports success although it does not commit. That takes a busy machine. Here a second record, which is
// never sent, holds up the client's goroutine instead.
func TestFranzSkipsItsFirstCommit(t *testing.T) {
	t.Parallel()
	affected := alsoWith(t, "github.com/twmb/franz-go@v1.22.3")
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.AcceptLoss())
	held, release := context.WithTimeout(t.Context(), time.Minute)
	defer release()
	obstacle := kgo.StringRecord("obstacle")
	partition := func(r *kgo.Record, _ int) int {
		if r != obstacle {
			return 0
		}
		<-held.Done()
		return -1
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()), kgo.DefaultProduceTopic("orders"), kgo.TransactionalID("shop"),
		kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(func(string) func(*kgo.Record, int) int { return partition })))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}

	lookup := c.Fault(faults.Fault{APIs: []string{"Metadata"}, Topic: "orders", Count: faults.Always, DelayRequest: faults.UntilRemoved})
	result := make(chan error, 1)
	producer.Produce(t.Context(), kgo.StringRecord("a book"), func(_ *kgo.Record, err error) { result <- err })
	producer.Produce(held, obstacle, nil)
	lookup.Wait(1)
	lookup.Remove()
	if !affected {
		time.AfterFunc(time.Second, release) // Later releases wait for this, which nothing shows.
	}
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	if state := c.Transaction("shop").State; strings.HasSuffix(state, "Commit") == affected {
		t.Errorf("after its commit, the transaction is in the state %s", state)
	}
}
