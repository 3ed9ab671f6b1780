package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// franz returns a client that also retries if a broker crashes before its first response on a connection.
func franz(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(servers...), kgo.AlwaysRetryEOF())...))
}

// franzMember commits the records that are marked: on a timer, at a rebalance, and when it is closed.
func franzMember() *kgo.Client {
	return franz(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("in"), kgo.AutoCommitMarks(), kgo.BlockRebalanceOnPoll())
}

// eachBatch polls until SIGTERM.
func eachBatch(running context.Context, client *kgo.Client, handle func([]*kgo.Record)) {
	for running.Err() == nil {
		handle(client.PollFetches(running).Records())
		client.AllowRebalance()
	}
}

func send(client *kgo.Client, topic string, value []byte) {
	check(client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Value: value}).FirstErr())
}

func commit(client *kgo.Client, records ...*kgo.Record) {
	client.MarkCommitRecords(records...)
	failed(client.CommitMarkedOffsets(context.Background()))
}

// oneReplica has the mistake that it creates its topic with one replica.
func oneReplica(running context.Context) {
	client := franz()
	defer client.Close()
	topic := kmsg.CreateTopicsRequestTopic{Topic: "commands", NumPartitions: 1, ReplicationFactor: 1}
	if careful {
		topic.ReplicationFactor = 3
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	err := kerr.ErrorForCode(must(request.RequestWith(running, client)).Topics[0].ErrorCode)
	if !errors.Is(err, kerr.TopicAlreadyExists) {
		check(err)
	}
	for i := range 6 {
		send(client, "commands", fmt.Append(nil, "command-", i))
	}
}

// commitsPastGap has the mistake that each worker commits its own record, while an earlier one may still be in work.
func commitsPastGap(running context.Context) {
	client := franzMember()
	defer client.Close()
	eachBatch(running, client, func(records []*kgo.Record) {
		var workers sync.WaitGroup
		for _, r := range records {
			workers.Go(func() {
				if r.Offset%3 == 1 { // some orders take longer
					time.Sleep(500 * time.Millisecond)
				}
				send(client, "orders", fmt.Appendf(nil, "order %s is billed", r.Value))
				if !careful {
					commit(client, r)
				}
			})
		}
		workers.Wait()
		commit(client, records...)
	})
}

// retriesPoison has the mistake that it retries each failure for ever, also that of a record which cannot be parsed.
func retriesPoison(running context.Context) {
	client := franzMember()
	defer client.Close()
	handle := func(value []byte) error {
		_, err := strconv.Atoi(string(value))
		switch {
		case err == nil:
			return store(value)
		case careful:
			send(client, "dead-letters", value)
			return nil
		}
		return err
	}
	eachBatch(running, client, func(records []*kgo.Record) {
		for _, r := range records {
			retry(running, func() error { return handle(r.Value) })
			commit(client, r)
		}
	})
}

// noCommitOnStop has the mistake that it exits at SIGTERM without committing what it has done since the last timer.
func noCommitOnStop(running context.Context) {
	client := franzMember()
	if careful {
		defer client.Close()
	}
	eachBatch(running, client, func(records []*kgo.Record) {
		for _, r := range records {
			check(store(r.Value))
			client.MarkCommitRecords(r)
		}
	})
}

// seenFirst has the mistake that it notes an order as seen before it stores it, and skips the orders that it has seen.
func seenFirst(running context.Context) {
	client := franzMember()
	defer client.Close()
	handle := func(order []byte) {
		seen := file("seen-" + string(order))
		if _, err := os.Stat(seen); err == nil {
			return
		}
		if !careful {
			check(os.WriteFile(seen, nil, 0o600))
		}
		check(store(order))
		check(os.WriteFile(seen, nil, 0o600))
	}
	eachBatch(running, client, func(records []*kgo.Record) {
		for _, r := range records {
			handle(r.Value)
			commit(client, r)
		}
	})
}

// commitsWholeBatch has the mistake that it leaves its batch at SIGTERM, and commits all of it.
func commitsWholeBatch(running context.Context) {
	client := franzMember()
	defer client.Close()
	eachBatch(running, client, func(records []*kgo.Record) {
		stored := 0
		for ; stored < len(records) && running.Err() == nil; stored++ {
			check(store(records[stored].Value))
		}
		if careful {
			records = records[:stored]
		}
		commit(client, records...)
	})
}
