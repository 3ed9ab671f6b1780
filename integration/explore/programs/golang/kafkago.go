package main

import (
	"context"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

func kafkaGoSell(w *kafka.Writer) {
	w.Addr, w.Topic, w.BatchSize = kafka.TCP(servers...), "orders", 1
	for _, order := range orders {
		check(w.WriteMessages(context.Background(), kafka.Message{Value: []byte(order)}))
	}
	check(w.Close())
}

func kafkaGoDefaults() { kafkaGoSell(&kafka.Writer{}) }

func kafkaGoPatient() { kafkaGoSell(&kafka.Writer{RequiredAcks: kafka.RequireAll, MaxAttempts: 1000}) }

// kafkaGoReadMessage does not know that ReadMessage commits.
func kafkaGoReadMessage() {
	ctx, producer := context.Background(), franz()
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: servers, GroupID: "billing", Topic: "in"})
	for {
		check(producer.ProduceSync(ctx, kgo.SliceRecord(must(reader.ReadMessage(ctx)).Value)).FirstErr())
	}
}
