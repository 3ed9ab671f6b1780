package mini_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
)

// A leader crashes before its follower has heard that a transaction's marker is committed. The follower is then alone, so
// its high watermark stays below the marker.
func TestMarkerAboveTheHighWatermarkOfANewLeader(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)),
		minikafka.Config("min.insync.replicas", "2"), minikafka.Config("transaction.state.log.num.partitions", "1"))
	ctx := within(t, time.Minute)
	producer := client(t, c, kgo.TransactionalID("shop"))
	if err := errors.Join(producer.BeginTransaction(), producer.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr()); err != nil {
		t.Fatal(err)
	}
	franz.AwaitPartitions(t, producer, "orders")
	c.MoveLeader("__transaction_state", 0, 2)
	c.Delay(c.Broker(0), c.Broker(1), 200*time.Millisecond, 0)
	if err := producer.EndTransaction(ctx, kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	c.Wait("the end of the transaction", func() bool { return c.Transactions()[0].State == "CompleteCommit" })
	c.Broker(0).Crash()
	if r := c.Audit(); len(r.Findings) > 0 {
		t.Error(r)
	}
}
