// Command shop is an example from the manual that sends six orders, and checks each for an error. Can it lose one?
//
//	minikafka explore --topic orders:2 -- go run ./docs/shop
//	minikafka explore --topic orders:2 -- go run ./docs/shop -acks-all
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	acksAll := flag.Bool("acks-all", false, "use acks=all and idempotence, instead of acks=1")
	flag.Parse()
	if err := sell(*acksAll); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func sell(acksAll bool) error {
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}
	if !acksAll {
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	for i := range 6 {
		order := &kgo.Record{Topic: "orders", Value: fmt.Appendf(nil, "order-%d", i)}
		if err := client.ProduceSync(context.Background(), order).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}
