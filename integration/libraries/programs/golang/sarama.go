package main

import (
	"context"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	c := sarama.NewConfig()
	if !anyPartition {
		c.Producer.Partitioner = sarama.NewManualPartitioner
	}
	c.Producer.Return.Successes = true
	if len(settings) > 0 {
		assign(map[string]any{"config": c})
		return c
	}
	c.Metadata.Retry.Max, c.Metadata.Retry.Backoff = tries, backoff
	c.Producer.Retry.Max, c.Producer.Retry.Backoff = tries, backoff
	c.Producer.RequiredAcks, c.Producer.Idempotent, c.Net.MaxOpenRequests = sarama.WaitForAll, true, 1
	c.Producer.Transaction.Retry.Max, c.Producer.Transaction.Retry.Backoff = tries, backoff
	c.Consumer.IsolationLevel, c.Consumer.Offsets.Initial = sarama.ReadCommitted, sarama.OffsetOldest
	c.Consumer.Retry.Backoff, c.Consumer.MaxWaitTime = backoff, backoff
	c.Consumer.Offsets.AutoCommit.Interval = backoff
	c.Consumer.Group.Heartbeat.Interval = backoff
	c.Consumer.Group.Rebalance.Retry.Max, c.Consumer.Group.Rebalance.Retry.Backoff = tries, backoff
	if impatient {
		c.Net.ReadTimeout = timeout
	}
	if careless {
		c.Producer.RequiredAcks, c.Producer.Idempotent, c.Net.MaxOpenRequests, c.Producer.Retry.Max = sarama.RequiredAcks(acks), false, 5, retries
	}
	return c
}

func saramaMessage(r record) *sarama.ProducerMessage {
	var key sarama.Encoder
	if r.key != nil {
		key = sarama.ByteEncoder(r.key)
	}
	return &sarama.ProducerMessage{
		Topic: topic, Partition: r.partition, Key: key, Value: sarama.StringEncoder(r.value),
		Metadata: r.value, Timestamp: timestamp(),
	}
}

func saramaProduce(addrs []string, records <-chan record) error {
	client, err := sarama.NewClient(addrs, saramaConfig())
	if err != nil {
		return err
	}
	// If two partitions open the connection to their leader at once, one of them may fail with "broker not connected".
	for _, broker := range client.Brokers() {
		_ = broker.Open(client.Config()) // or it is open
	}
	producer, err := sarama.NewAsyncProducerFromClient(client)
	if err != nil {
		return err
	}
	go func() {
		for r := range records {
			producer.Input() <- saramaMessage(r)
		}
		producer.AsyncClose()
	}()
	successes, errors := producer.Successes(), producer.Errors()
	for successes != nil || errors != nil {
		select {
		case m, ok := <-successes:
			if !ok {
				successes = nil
				continue
			}
			sent(m.Metadata.(string), nil)
		case e, ok := <-errors:
			if !ok {
				errors = nil
				continue
			}
			sent(e.Msg.Metadata.(string), e.Err)
		}
	}
	return nil
}

func saramaTransact(addrs []string, records <-chan record) error {
	config := saramaConfig()
	config.Producer.Transaction.ID = "writer"
	producer, err := sarama.NewSyncProducer(addrs, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	for r := range records {
		for committed := false; !committed; {
			if err := producer.BeginTxn(); err != nil {
				return err
			}
			if _, _, err = producer.SendMessage(saramaMessage(r)); err == nil {
				err = producer.CommitTxn()
			}
			committed = err == nil
			if err != nil {
				aborting(r.value, err)
				if err := producer.AbortTxn(); err != nil {
					return err
				}
			}
		}
		sent(r.value, nil)
	}
	return nil
}

func saramaConsume(ctx context.Context, addrs []string) error {
	consumer, err := sarama.NewConsumerGroup(addrs, group, saramaConfig())
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		_ = consumer.Consume(ctx, []string{topic}, saramaHandler{}) // returns at each rebalance
	}
	return consumer.Close()
}

type saramaHandler struct{}

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (saramaHandler) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case m, ok := <-claim.Messages():
			if !ok {
				return nil
			}
			read(m.Value)
			s.MarkMessage(m, "")
		case <-s.Context().Done():
			return nil
		}
	}
}
