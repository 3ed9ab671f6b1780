package minikafka_test

// README.md shows the first test of this file. docs/GO.md shows the third, and links to the fourth.

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

func TestOrderOutlivesItsLeader(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	client, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RequiredAcks(kgo.AllISRAcks()))
	defer client.Close()

	crash := c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
	err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("a book")}).FirstErr()
	crash.Wait()

	if got := c.Records("orders"); err != nil || len(got) != 1 {
		t.Fatalf("the send returned %v, and the new leader has %v", err, got)
	}
}

func TestNewLeaderHasTheOrder(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a book")...) // or send with your own client

	c.Leader("orders", 0).Crash() // another broker takes over

	if got := c.Records("orders"); len(got) != 1 {
		t.Fatalf("the new leader has %v", got)
	}
}

func TestOrderSurvivesACrash(t *testing.T) {
	// RequireNoLoss fails the test at its end if a record was lost or duplicated.
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.RequireNoLoss())
	producer, err := kgo.NewClient(
		kgo.SeedBrokers(c.Addrs()...),
		kgo.RequiredAcks(kgo.AllISRAcks()),      // acks=all
		kgo.MetadataMinAge(10*time.Millisecond), // find a new leader quickly
	)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()

	// The leader stores the next record, and crashes before a follower has a copy.
	c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
	order := &kgo.Record{Topic: "orders", Value: []byte(`{"id": "order-001"}`)}
	err = producer.ProduceSync(t.Context(), order).FirstErr()

	// Unless err says otherwise, a record that contains this id must be in the topic.
	c.Sent("orders", "order-001", err)
}

func TestCommitSurvivesACrash(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	c.Produce("orders", 0, minikafka.Values("a book", "a pen")...)
	consumer, err := kgo.NewClient(
		kgo.SeedBrokers(c.Addrs()...),
		kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(),
		kgo.MetadataMinAge(10*time.Millisecond),
	)
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var read []*kgo.Record
	for len(read) < 2 {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		read = append(read, fetches.Records()...)
	}

	// The group's coordinator crashes when the commit arrives. The client retries, but it gives up
	// if it cannot connect, so the application must try again too.
	c.GroupAccident(minikafka.CrashBeforeWrite, "billing")
	c.Wait("the commit", func() bool { return consumer.CommitRecords(ctx, read...) == nil })

	if got := c.CommittedOffset("billing", "orders", 0); got != 2 {
		t.Errorf("the committed offset is %d, want 2", got)
	}
}
