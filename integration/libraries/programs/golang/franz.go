package main

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franz returns a client that retries. Without AlwaysRetryEOF, it would fail its records if a broker crashes before its first
// response on a connection.
func franz(addrs []string, opts ...kgo.Opt) (*kgo.Client, error) {
	if !anyPartition {
		opts = append(opts, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	if len(settings) > 0 {
		return kgo.NewClient(slices.Concat(opts, franzSettings(), []kgo.Opt{kgo.SeedBrokers(addrs...)})...)
	}
	if impatient {
		opts = append(opts, kgo.ProduceRequestTimeout(timeout/2), kgo.RequestTimeoutOverhead(timeout/2))
	}
	return kgo.NewClient(append(opts, kgo.SeedBrokers(addrs...), kgo.MetadataMinAge(backoff), kgo.AlwaysRetryEOF(),
		kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))...)
}

func franzProduce(addrs []string, records <-chan record) error {
	var opts []kgo.Opt
	if careless {
		opts = append(opts, kgo.DisableIdempotentWrite(), kgo.RecordRetries(retries), kgo.MaxProduceRequestsInflightPerBroker(5),
			kgo.RequiredAcks(map[int]kgo.Acks{-1: kgo.AllISRAcks(), 0: kgo.NoAck(), 1: kgo.LeaderAck()}[acks]))
	}
	client, err := franz(addrs, opts...)
	if err != nil {
		return err
	}
	var unreported sync.WaitGroup
	for r := range records {
		unreported.Add(1)
		client.Produce(context.Background(), franzRecord(r), func(_ *kgo.Record, err error) {
			sent(r.value, err)
			unreported.Done()
		})
	}
	if !skipsFlush {
		err = client.Flush(context.Background())
	}
	client.Close()
	unreported.Wait()
	return err
}

func franzRecord(r record) *kgo.Record {
	return &kgo.Record{Topic: topic, Partition: r.partition, Key: r.key, Value: []byte(r.value), Timestamp: timestamp()}
}

func franzTransact(addrs []string, records <-chan record) error {
	ctx := context.Background()
	client, err := franz(addrs, kgo.TransactionalID("writer"))
	if err != nil {
		return err
	}
	defer client.Close()
	for r := range records {
		for committed := false; !committed; {
			if err := client.BeginTransaction(); err != nil {
				return err
			}
			err := client.ProduceSync(ctx, franzRecord(r)).FirstErr()
			if err == nil {
				err = client.EndTransaction(ctx, kgo.TryCommit)
			}
			committed = err == nil
			if err != nil {
				aborting(r.value, err)
				if err := client.EndTransaction(ctx, kgo.TryAbort); err != nil {
					return err
				}
			}
		}
		sent(r.value, nil)
	}
	return nil
}

func franzConsume(ctx context.Context, addrs []string) error {
	opts := []kgo.Opt{kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic)}
	if len(settings) == 0 {
		opts = append(opts, kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(backoff), kgo.HeartbeatInterval(backoff))
	}
	client, err := franz(addrs, opts...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { read(r.Value) })
		_ = client.CommitUncommittedOffsets(ctx) // the next commit includes it
	}
	return nil
}
