package audit_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

func newFranzProducer(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext),
		kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(50*time.Millisecond), kgo.AlwaysRetryEOF())...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// franz-go sets the timestamp of a record only once, so a loop that reuses the record sends equal batches.
func TestReusedRecordHidesNoLoss(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(topic, 1))
	c.Accept("lost")
	client := newFranzProducer(t, c,
		kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()), kgo.ProducerLinger(0))
	ping := kgo.StringRecord("ping")
	send := func(times int) {
		for range times {
			if err := client.ProduceSync(t.Context(), ping).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "NOT_LEADER_OR_FOLLOWER"})
	c.HoldReplication(topic, 0)
	send(20)
	c.Leader(topic, 0).Crash()
	send(1)
	if r := c.Audit(); r.Count(audit.Lost) != 20 || r.Count(audit.Kinds()...) != 20 || r.Acknowledged != 21 {
		t.Errorf("want 20 of 21 records lost, and no other finding:\n%v", r)
	}
}

// A stream processor gives each result the timestamp of its input. Those go back, and some results are equal.
func TestTransactionsWithEventTimePassAStrictTest(t *testing.T) {
	t.Parallel()
	x := minikafka.ExploreOptions{Strict: true, VirtualTime: true}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		client := newFranzProducer(t, c, kgo.TransactionalID("billing"))
		now := time.Now()
		for i, age := range []time.Duration{time.Second, 3 * time.Second, 2 * time.Second} {
			id := fmt.Sprintf("bill-%03d", i)
			bill := &kgo.Record{Value: []byte(id), Timestamp: now.Add(-age)}
			total := &kgo.Record{Value: []byte("one more bill"), Timestamp: now}
			c.Sent(topic, id, transact(t, client, bill, total))
		}
	}, minikafka.Topic(topic, 1), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

func transact(t *testing.T, client *kgo.Client, records ...*kgo.Record) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		return errors.Join(err, client.EndTransaction(t.Context(), kgo.TryAbort))
	}
	return client.EndTransaction(t.Context(), kgo.TryCommit)
}
