package main

import (
	"context"
	"os"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
)

// shipperMovesOn has the mistake that its position in the log file also passes a line that it could not send.
func shipperMovesOn(context.Context) {
	config := sarama.NewConfig()
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 100
	config.Producer.Return.Successes = true
	config.Net.MaxOpenRequests = 1
	producer := must(sarama.NewSyncProducer(servers, config))
	lines := strings.Fields(string(must(os.ReadFile(file("log")))))
	saved, _ := os.ReadFile(file("position"))
	position, _ := strconv.Atoi(string(saved)) // 0 at the first start
	for ; position < len(lines); position++ {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(lines[position])})
		if failed(err) && careful {
			os.Exit(1)
		}
		check(os.WriteFile(file("position"), []byte(strconv.Itoa(position+1)), 0o644))
	}
	check(producer.Close())
}

// consumesOnce has the mistake that it calls Consume only once. That call returns at the first rebalance.
func consumesOnce(running context.Context) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group := must(sarama.NewConsumerGroup(servers, "billing", config))
	defer group.Close()
	for running.Err() == nil {
		retry(running, func() error { return group.Consume(running, []string{"in"}, sink{}) })
		if !careful {
			<-running.Done() // stands for the rest of the service
		}
	}
}

type sink struct{}

func (sink) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (sink) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (sink) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		check(store(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}
