package main

import (
	"context"
	"time"

	"github.com/segmentio/kafka-go"
)

// kafkaGoProduce has no idempotent producer to use.
func kafkaGoProduce(addrs []string, records <-chan record) error {
	writer := &kafka.Writer{
		Addr: kafka.TCP(addrs...), Topic: topic, RequiredAcks: kafka.RequireAll, Async: true,
		MaxAttempts: tries, WriteBackoffMin: backoff, WriteBackoffMax: backoff, BatchTimeout: 1,
		Transport: &kafka.Transport{MetadataTTL: 4 * backoff},
		Balancer:  kafka.BalancerFunc(func(m kafka.Message, _ ...int) int { return int(m.WriterData.(record).partition) }),
		Completion: func(messages []kafka.Message, err error) {
			for _, m := range messages {
				sent(m.WriterData.(record).value, err)
			}
		},
	}
	if anyPartition {
		writer.Balancer = &kafka.Hash{} // Without a key, this takes turns, as the default balancer always does.
	}
	if impatient {
		writer.WriteTimeout = timeout
	}
	if careless {
		writer.RequiredAcks, writer.MaxAttempts = kafka.RequiredAcks(acks), retries+1
	}
	if len(settings) > 0 {
		writer = &kafka.Writer{Addr: writer.Addr, Topic: topic, Async: true, BatchTimeout: 1, Balancer: writer.Balancer, Completion: writer.Completion}
		assign(map[string]any{"writer": writer, "transport": kafka.DefaultTransport})
	}
	// The transport gives its first request for metadata only MetadataTTL, and refuses all records until one has succeeded.
	client := &kafka.Client{Addr: writer.Addr, Transport: writer.Transport}
	for range tries {
		if _, err := client.Metadata(context.Background(), &kafka.MetadataRequest{Topics: []string{topic}}); err == nil {
			break
		}
		time.Sleep(backoff)
	}
	for r := range records {
		if err := writer.WriteMessages(context.Background(), kafka.Message{Key: r.key, Value: []byte(r.value), Time: timestamp(), WriterData: r}); err != nil {
			sent(r.value, err)
		}
	}
	return writer.Close()
}

func kafkaGoConsume(ctx context.Context, addrs []string) error {
	config := kafka.ReaderConfig{
		Brokers: addrs, GroupID: group, Topic: topic, StartOffset: kafka.FirstOffset, IsolationLevel: kafka.ReadCommitted,
		MaxWait: backoff, ReadBackoffMin: backoff, ReadBackoffMax: backoff, HeartbeatInterval: backoff, JoinGroupBackoff: backoff,
		CommitInterval: backoff,
	}
	if len(settings) > 0 {
		config = kafka.ReaderConfig{Brokers: addrs, GroupID: group, Topic: topic}
	}
	reader := kafka.NewReader(config)
	for {
		m, err := reader.FetchMessage(ctx)
		if ctx.Err() != nil {
			return reader.Close()
		}
		if err != nil {
			continue
		}
		read(m.Value)
		_ = reader.CommitMessages(ctx, m) // later
	}
}
