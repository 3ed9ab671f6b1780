package clients_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/integration/install"
)

// With one of three brokers down, a minimum of 3 refuses acks=all in every busy topic, and a minimum of 2 accepts it.
func TestProducerSeesEachChangeOfMinISR(t *testing.T) {
	t.Parallel()
	const topics, rounds = 100, 200
	binary := buildCommand(t)
	control := "--control=" + filepath.Join(filepath.Dir(binary), "control")
	args := []string{"--brokers=3", "--listen=127.0.0.1:0", control}
	for i := range topics {
		args = append(args, fmt.Sprintf("--topic=t%d:1", i))
	}
	server, address := startServe(t, binary, args...)
	defer server.finish()
	defer server.write("stop")
	install.Output(t, binary, "crash", "2", control)

	connect := func(options ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(address, ",")[0]), kgo.DisableIdempotentWrite())...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	var traffic sync.WaitGroup
	defer traffic.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	sendToAll := func(client *kgo.Client) kgo.ProduceResults {
		records := make([]*kgo.Record, topics)
		for i := range records {
			records[i] = &kgo.Record{Topic: fmt.Sprint("t", i), Value: []byte("an order")}
		}
		return client.ProduceSync(ctx, records...)
	}
	busy := connect(kgo.RequiredAcks(kgo.LeaderAck()))
	traffic.Go(func() {
		for ctx.Err() == nil {
			sendToAll(busy)
		}
	})

	admin, producer := kadm.NewClient(connect()), connect(kgo.RecordRetries(0))
	change := func(round int, minimum string, want error) {
		altered, err := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: "min.insync.replicas", Value: &minimum}})
		if err != nil || altered[0].Err != nil {
			t.Fatal(altered, err)
		}
		for _, result := range sendToAll(producer) {
			if !errors.Is(result.Err, want) {
				t.Fatalf("round %d: with a minimum of %s, %s responds with %v, want %v", round, minimum, result.Record.Topic, result.Err, want)
			}
		}
	}
	for round := range rounds {
		change(round, "3", kerr.NotEnoughReplicas)
		change(round, "2", nil)
	}
}
