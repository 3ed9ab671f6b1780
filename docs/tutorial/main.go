// Command tutorial is an example that sends an order to Kafka. docs/TUTORIAL.md finds and fixes its three common mistakes.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := os.Getenv("KAFKA_BOOTSTRAP_SERVERS")
	if brokers == "" {
		log.Fatal("set KAFKA_BOOTSTRAP_SERVERS to the addresses of the brokers")
	}
	s, err := newShop(strings.Split(brokers, ","))
	if err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(s.place("alice", "a book"), s.close()); err != nil {
		log.Fatal(err)
	}
}

type shop struct {
	client *kgo.Client
}

func newShop(brokers []string) (*shop, error) {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...),
		kgo.DefaultProduceTopic("orders"),
		kgo.RequiredAcks(kgo.LeaderAck()), // acks=1
		kgo.DisableIdempotentWrite(),
	)
	return &shop{client: client}, err
}

func (s *shop) place(customer, order string) error {
	record := kgo.KeyStringRecord(customer, order)
	s.client.Produce(context.Background(), record, nil)
	return s.client.Flush(context.Background())
}

func (s *shop) close() error {
	s.client.Close()
	return nil
}
