package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franz returns a client that also retries if a broker crashes before its first response on a connection.
func franz(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.AlwaysRetryEOF())
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(servers...), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(100*time.Millisecond))...))
}

func franzMember() *kgo.Client {
	return franz(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit())
}

func franzService() {
	ctx, client := context.Background(), franzMember()
	for {
		for _, r := range client.PollFetches(ctx).Records() {
			check(client.ProduceSync(ctx, kgo.StringRecord("billed-"+string(r.Value))).FirstErr())
			check(client.CommitRecords(ctx, r))
		}
	}
}

func franzTransaction() {
	ctx, client := context.Background(), franz(kgo.TransactionalID("shop"))
	for _, half := range [][]string{orders[:3], orders[3:]} {
		check(client.BeginTransaction())
		for _, order := range half {
			check(client.ProduceSync(ctx, kgo.StringRecord(order)).FirstErr())
		}
		check(client.EndTransaction(ctx, kgo.TryCommit))
	}
}

func franzBulk() {
	ctx, client := context.Background(), franz(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	for i := range 100_000 {
		client.Produce(ctx, kgo.StringRecord(fmt.Sprint("order-", i)), func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(ctx))
}

func franzStopsWhenIdle() {
	ctx, client := context.Background(), franzMember()
	defer client.Close()
	for {
		idle, cancel := context.WithTimeout(ctx, 2*time.Second)
		records := client.PollFetches(idle).Records()
		if cancel(); len(records) == 0 {
			return
		}
		for _, r := range records {
			check(client.ProduceSync(ctx, kgo.StringRecord("billed-"+string(r.Value))).FirstErr())
		}
		check(client.CommitRecords(ctx, records...))
	}
}

func franzIgnoresCommit() {
	client := franz(kgo.TransactionalID("shop"))
	check(client.BeginTransaction())
	check(client.ProduceSync(context.Background(), kgo.StringRecord(orders[0])).FirstErr())
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	_ = client.EndTransaction(ctx, kgo.TryCommit)
}
