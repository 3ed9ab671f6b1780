// Command tutorial is an example that sends an order to Kafka. docs/TUTORIAL.md finds and fixes its three common mistakes.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	if err := run(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(brokers string) error {
	if brokers == "" {
		return errors.New("set KAFKA_BOOTSTRAP_SERVERS to the addresses of the brokers")
	}
	s, err := newShop(strings.Split(brokers, ","))
	if err != nil {
		return err
	}
	return errors.Join(s.place("alice", "a book"), s.close())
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
	defer s.client.Close()
	return s.client.Flush(context.Background())
}
