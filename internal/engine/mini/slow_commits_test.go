package mini_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// After CONCURRENT_TRANSACTIONS, franz-go waits 5 s for new metadata. Slow writes, as with syncs, must not cause that error.
func TestSlowCommitsDoNotStallTransactions(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		producer := client(t, c, kgo.TransactionalID("books"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(5*time.Second))
		transact := func(number int) {
			var records []*kgo.Record
			for p := range int32(3) {
				records = append(records, &kgo.Record{Topic: "ledger", Partition: p, Value: fmt.Append(nil, number, p)})
			}
			err := errors.Join(producer.BeginTransaction(), producer.ProduceSync(t.Context(), records...).FirstErr(),
				producer.EndTransaction(t.Context(), kgo.TryCommit))
			if err != nil {
				t.Fatal(err)
			}
		}
		transact(0)
		for _, broker := range c.Brokers() {
			broker.Disk(minikafka.Disk{SlowWrites: 30 * time.Millisecond})
		}
		for number := 1; number <= 4; number++ {
			began := time.Now()
			transact(number)
			if took := time.Since(began); took > 2*time.Second {
				t.Errorf("transaction %d has taken %v of virtual time", number, took)
			}
		}
	}, minikafka.Topic("ledger", 3))
}
