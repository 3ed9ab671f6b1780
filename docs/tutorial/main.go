// Command tutorial is an example that sends three orders to Kafka. docs/TUTORIAL.md finds and fixes its two common mistakes.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	if err := sendOrders(context.Background(), brokers); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func sendOrders(ctx context.Context, brokers []string) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...),
		kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(100*time.Millisecond),
		kgo.RequiredAcks(kgo.LeaderAck()), // acks=1
		kgo.DisableIdempotentWrite(),
	)
	if err != nil {
		return err
	}
	defer client.Close()

	for _, order := range []string{"order-1", "order-2", "order-3"} {
		client.Produce(ctx, kgo.StringRecord(order), nil)
	}
	return client.Flush(ctx)
}
