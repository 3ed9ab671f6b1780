package defects_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// A new group waits for the first record of a topic. The record is written while the group rebalances. Then the reader
// starts again at the end of the topic, and never gets it.
func TestKafkaGoSkipsTheFirstRecord(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	fetches := c.Fault(faults.Fault{APIs: []string{"Fetch"}, Effect: faults.Observe, Count: faults.Always})
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: c.Addrs(), Topic: "orders", GroupID: "billing", StartOffset: kafka.LastOffset,
		HeartbeatInterval: 50 * time.Millisecond, MaxWait: 100 * time.Millisecond,
	})
	defer reader.Close()
	fetches.Wait(2) // so the first one was answered

	rebalance := c.Fault(faults.Fault{APIs: []string{"OffsetFetch"}, DelayRequest: faults.UntilRemoved})
	c.Fault(faults.Fault{APIs: []string{"Heartbeat"}, Error: "REBALANCE_IN_PROGRESS"})
	rebalance.Wait(1)
	c.Produce("orders", 0, minikafka.Values("first")...)
	rebalance.Remove()
	fetches.Wait(fetches.Hits() + 2)
	c.Produce("orders", 0, minikafka.Values("second")...)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	next, err := reader.ReadMessage(ctx) // commits too
	if err != nil {
		t.Fatal(err)
	}
	if string(next.Value) != "second" {
		t.Errorf("the reader returns the %s record", next.Value)
	}
	t.Log(c.Audit()) // the first record was skipped
}

// A reader has returned three of five records when the group rebalances. The application commits them, and then gets
// the first one again. To the audit this is a normal redelivery: it cannot see what a reader returns after the commit.
func TestKafkaGoReturnsCommittedRecords(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("0", "1", "2", "3", "4")...)
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: c.Addrs(), Topic: "orders", GroupID: "billing",
		HeartbeatInterval: 50 * time.Millisecond, MaxWait: 100 * time.Millisecond,
	})
	defer reader.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	fetch := func() kafka.Message {
		m, err := reader.FetchMessage(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	fetch()
	fetch()
	third := fetch()

	rebalanced := c.Fault(faults.Fault{APIs: []string{"OffsetFetch"}, Effect: faults.Observe})
	c.Fault(faults.Fault{APIs: []string{"Heartbeat"}, Error: "REBALANCE_IN_PROGRESS"})
	rebalanced.Wait(1)
	c.WaitRequest(faults.Fault{APIs: []string{"Fetch"}})
	if err := reader.CommitMessages(ctx, third); err != nil {
		t.Fatal(err)
	}
	if next := fetch(); next.Offset != 0 {
		t.Errorf("the next record has offset %d, not 0", next.Offset)
	}

	report := c.Audit()
	t.Log(report)
	if report.Count(audit.Redelivered) != 5 {
		t.Error("the audit does not report 5 redelivered records")
	}
}

// A broker hangs, and another one leads its partition. The reader asks the first broker in its list for the new leader.
// That is the one that hangs, and the reader waits for its answer without a time limit.
func TestKafkaGoWaitsForABrokerThatHangs(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3))
	coordinator := c.Coordinator("billing")
	hangs, next := c.Broker((coordinator.ID()+1)%3), c.Broker((coordinator.ID()+2)%3)
	c.CreateTopic("orders", 1, minikafka.Replicas(0, hangs.ID(), next.ID()))
	c.Produce("orders", 0, minikafka.Values("first")...)
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{hangs.Addr(), next.Addr(), coordinator.Addr()}, Topic: "orders", GroupID: "billing",
		MaxWait: 100 * time.Millisecond,
	})
	defer reader.Close()
	read := func(limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		_, err := reader.ReadMessage(ctx)
		return err
	}
	if err := read(30 * time.Second); err != nil {
		t.Fatal(err)
	}

	hangs.Pause()
	c.Wait("another leader", func() bool { return c.Partition("orders", 0).Leader == next.ID() })
	c.Produce("orders", 0, minikafka.Values("second")...)
	if err := read(20 * time.Second); !errors.Is(err, context.DeadlineExceeded) { // all timeouts of the reader are shorter
		t.Errorf("the reader continues: %v", err)
	}
	hangs.Resume()
	if err := read(30 * time.Second); err != nil {
		t.Error(err)
	}
	if report := c.Audit(); len(report.Findings) > 0 {
		t.Error(report)
	}
}

// The coordinator of a group moves, and a member asks the wrong broker to join again. It forgets its id, and joins as a new
// member. The group then waits for the old one until its session ends.
func TestKafkaGoForgetsThatItIsAMember(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Coordinator("billing") // waits until it has started: kafka-go would fail
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: c.Addrs(), Topic: "orders", GroupID: "billing", SessionTimeout: 10 * time.Second,
		HeartbeatInterval: 50 * time.Millisecond, JoinGroupBackoff: 50 * time.Millisecond, MaxWait: 100 * time.Millisecond,
	})
	defer reader.Close()
	read := func() {
		c.Produce("orders", 0, minikafka.Values("record")...)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := reader.ReadMessage(ctx); err != nil {
			t.Fatal(err)
		}
	}
	read()
	moved := c.Fault(
		faults.Fault{APIs: []string{"Heartbeat"}, Error: "NOT_COORDINATOR"},
		faults.Fault{APIs: []string{"JoinGroup"}, Error: "NOT_COORDINATOR"},
	)
	moved.Wait(2)
	begin := time.Now()
	read()
	if took := time.Since(begin); took < 5*time.Second {
		t.Errorf("the group continues after %v", took)
	}
}

// A partition has no leader for a moment. The writer may try a thousand times, but gives up the record as soon as it hears that
// there is no leader.
func TestKafkaGoGivesUpWithoutALeader(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0)))
	writer := &kafka.Writer{
		Addr: kafka.TCP(c.Broker(1).Addr()), Topic: "orders", RequiredAcks: kafka.RequireAll, MaxAttempts: 1000,
		Transport: &kafka.Transport{MetadataTTL: 100 * time.Millisecond},
	}
	defer writer.Close()
	write := func(value string) error {
		return writer.WriteMessages(t.Context(), kafka.Message{Value: []byte(value)})
	}
	if err := write("before"); err != nil {
		t.Fatal(err)
	}
	c.Broker(0).Crash()
	if err := write("during"); err == nil || !strings.Contains(err.Error(), "topic partition has no leader") {
		t.Errorf("the writer reports %v", err)
	}
}

// A reader asks for committed records only. The broker lists the aborted transaction in its response, but the reader
// returns its record.
func TestKafkaGoReadsAbortedRecords(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	franz, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.TransactionalID("shop"),
		kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		t.Fatal(err)
	}
	defer franz.Close()
	transact := func(value string, end kgo.TransactionEndTry) {
		if err := errors.Join(franz.BeginTransaction(), franz.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr(), franz.EndTransaction(ctx, end)); err != nil {
			t.Fatal(err)
		}
	}
	transact("aborted", kgo.TryAbort)
	transact("committed", kgo.TryCommit)
	if got := franz.PollFetches(ctx).Records(); len(got) != 1 || string(got[0].Value) != "committed" {
		t.Fatalf("franz-go reads %v, want only the committed record", got)
	}

	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: c.Addrs(), Topic: "orders", IsolationLevel: kafka.ReadCommitted, MaxWait: time.Second})
	defer reader.Close()
	if first, err := reader.ReadMessage(ctx); err != nil || string(first.Value) != "aborted" {
		t.Errorf("the reader returns %q and %v", first.Value, err)
	}
}
