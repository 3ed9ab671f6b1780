package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

func confluentConfig(addrs []string, more kafka.ConfigMap) *kafka.ConfigMap {
	if len(settings) > 0 {
		config := kafka.ConfigMap{"bootstrap.servers": strings.Join(addrs, ",")}
		for _, name := range []string{"transactional.id", "group.id"} {
			if id, has := more[name]; has {
				config[name] = id
			}
		}
		for _, line := range settings {
			name, value, _ := strings.Cut(line, "=")
			config[name] = value
		}
		return &config
	}
	config := kafka.ConfigMap{"bootstrap.servers": strings.Join(addrs, ","), "reconnect.backoff.ms": 50, "reconnect.backoff.max.ms": 50}
	maps.Copy(config, more)
	if impatient {
		config["socket.timeout.ms"], config["request.timeout.ms"], config["message.timeout.ms"] = timeoutMs, timeoutMs, 2*timeoutMs
	}
	if careless {
		config["enable.idempotence"], config["acks"], config["retries"] = false, acks, retries
	}
	return &config
}

func confluentMessage(r record) *kafka.Message {
	name := topic
	if anyPartition {
		r.partition = kafka.PartitionAny
	}
	return &kafka.Message{
		TopicPartition: kafka.TopicPartition{Topic: &name, Partition: r.partition},
		Key:            r.key, Value: []byte(r.value), Timestamp: timestamp(),
	}
}

func confluentProduce(addrs []string, records <-chan record) error {
	producer, err := kafka.NewProducer(confluentConfig(addrs, kafka.ConfigMap{"enable.idempotence": true, "linger.ms": 0}))
	if err != nil {
		return err
	}
	reported := make(chan struct{})
	go func() {
		defer close(reported)
		for e := range producer.Events() {
			if m, ok := e.(*kafka.Message); ok {
				sent(string(m.Value), m.TopicPartition.Error)
			}
		}
	}()
	for r := range records {
		if err := producer.Produce(confluentMessage(r), nil); err != nil {
			sent(r.value, err)
		}
	}
	for !skipsFlush && producer.Flush(1000) > 0 {
	}
	producer.Close()
	<-reported
	return nil
}

// confluentTransact handles errors as the documentation of CommitTransaction demands.
func confluentTransact(addrs []string, records <-chan record) error {
	ctx := context.Background()
	producer, err := kafka.NewProducer(confluentConfig(addrs, kafka.ConfigMap{"transactional.id": "writer", "linger.ms": 0}))
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := retried(func() error { return producer.InitTransactions(ctx) }); err != nil {
		return err
	}
	go func() {
		for range producer.Events() { // the commit reports failures
		}
	}()
	for r := range records {
		for committed := false; !committed; {
			if err := producer.BeginTransaction(); err != nil {
				return err
			}
			err := producer.Produce(confluentMessage(r), nil)
			if err == nil {
				err = retried(func() error { return producer.CommitTransaction(ctx) })
			}
			committed = err == nil
			if err != nil {
				aborting(r.value, err)
				if err := retried(func() error { return producer.AbortTransaction(ctx) }); err != nil {
					return err
				}
			}
		}
		sent(r.value, nil)
	}
	return nil
}

func retried(f func() error) error {
	for {
		err := f()
		if e := (kafka.Error{}); !errors.As(err, &e) || !e.IsRetriable() {
			return err
		}
		fmt.Fprintln(os.Stderr, "calling again after", err)
	}
}

func confluentConsume(ctx context.Context, addrs []string) error {
	consumer, err := kafka.NewConsumer(confluentConfig(addrs, kafka.ConfigMap{
		"group.id": group, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 1000, "fetch.wait.max.ms": 50,
		"heartbeat.interval.ms": 50,
	}))
	if err != nil {
		return err
	}
	if err := consumer.Subscribe(topic, nil); err != nil {
		return err
	}
	for ctx.Err() == nil {
		if m, ok := consumer.Poll(50).(*kafka.Message); ok && m.TopicPartition.Error == nil {
			read(m.Value)
		}
	}
	return consumer.Close()
}
