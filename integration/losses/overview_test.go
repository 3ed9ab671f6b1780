package losses

// These tests follow the comment of the package minikafka.

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

func TestOrderIsStoredOnce(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.RequireNoLoss())
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	crash := c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
	order := &kgo.Record{Topic: "orders", Value: []byte("order-001")}
	if err := client.ProduceSync(t.Context(), order).FirstErr(); err != nil {
		t.Errorf("the producer has given up: %v", err)
	}
	crash.Wait()
}

// settings are those of a producer and its topic. The zero value has the defaults.
type settings struct {
	client []kgo.Opt
	topic  minikafka.TopicOption
}

// steps break a cluster, and send a record. An error fails the test.
type steps func(t *testing.T, c *minikafka.Cluster, client *kgo.Client) error

func TestEachMistakeFailsItsTest(t *testing.T) {
	t.Parallel()
	client := func(opts ...kgo.Opt) settings { return settings{client: append(opts, kgo.DisableIdempotentWrite())} }
	topic := func(name, value string) settings { return settings{topic: minikafka.TopicConfig(name, value)} }
	for name, row := range map[string]struct {
		steps        steps
		unsafe, safe settings
		want         string
	}{
		"acks=1":           {during(minikafka.CrashBeforeReplication), client(kgo.RequiredAcks(kgo.LeaderAck())), settings{}, "Lost"},
		"too few retries":  {during(minikafka.NoLeader), client(kgo.RecordRetries(0)), settings{}, "given up"},
		"no idempotence":   {during(minikafka.CrashBeforeAnswer), client(), settings{}, "Duplicated"},
		"one replica":      {during(minikafka.PowerCut), settings{topic: minikafka.ReplicationFactor(1)}, settings{}, "Lost"},
		"unclean election": {during(minikafka.UncleanElection), topic("unclean.leader.election.enable", "true"), settings{}, "Lost"},
		"one in sync":      {withoutFollowers, topic("min.insync.replicas", "1"), topic("min.insync.replicas", "2"), "Lost"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := failureOf(t, row.steps, row.unsafe); !strings.Contains(got, row.want) {
				t.Errorf("with the unsafe setting, the failure is %q, want %q", got, row.want)
			}
			if got := failureOf(t, row.steps, row.safe); got != "" {
				t.Errorf("with the safe setting, the test fails: %s", got)
			}
		})
	}
}

// failureOf runs a test like TestOrderIsStoredOnce, and returns its failure, or "".
func failureOf(t *testing.T, run steps, s settings) string {
	var test faketest.T
	faketest.Run(func() {
		c := minikafka.Start(&test, minikafka.Brokers(3), minikafka.Topic("orders", 1, s.topic), minikafka.RequireNoLoss())
		client, err := kgo.NewClient(append(s.client, kgo.SeedBrokers(c.Addrs()...), kgo.MetadataMinAge(100*time.Millisecond))...)
		if err != nil {
			test.Fatalf("%v", err)
		}
		defer client.Close()
		if err := run(t, c, client); err != nil {
			test.Fatalf("the producer has given up: %v", err)
		}
	})
	test.End()
	return test.Failure
}

func during(kind minikafka.AccidentKind) steps {
	return func(t *testing.T, c *minikafka.Cluster, client *kgo.Client) error {
		defer c.Accident(kind, "orders", 0).Wait()
		return client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("order-001")}).FirstErr()
	}
}

func withoutFollowers(t *testing.T, c *minikafka.Cluster, client *kgo.Client) error {
	leader := c.Leader("orders", 0)
	for _, follower := range c.Followers("orders", 0) {
		follower.Crash()
	}
	c.WaitISR("orders", 0, leader.ID())
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // The client retries a refused record.
	defer cancel()
	order := &kgo.Record{Topic: "orders", Value: []byte("order-001")}
	c.Sent("orders", "order-001", client.ProduceSync(ctx, order).FirstErr())
	leader.PowerOff()
	leader.Restart()
	return nil
}
