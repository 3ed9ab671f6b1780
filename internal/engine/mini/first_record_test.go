package mini_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// TestFirstRecordsDuringAFailover stops a broker while a client sends each partition its first record.
func TestFirstRecordsDuringAFailover(t *testing.T) {
	t.Parallel()
	const partitions = 12
	for name, stop := range map[string]func(*minikafka.Node){
		"crash": (*minikafka.Node).Crash, "power off": (*minikafka.Node).PowerOff, "shutdown": (*minikafka.Node).Shutdown,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", partitions), minikafka.Config("min.insync.replicas", "2"),
				minikafka.Config("replica.lag.time.max.ms", "600000")) // Held followers stay in the ISR.
			cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
				kgo.ProducerLinger(0), kgo.MetadataMinAge(10*time.Millisecond))
			if err != nil {
				t.Fatal(err)
			}
			defer cl.Close()
			leader, release := c.Leader("orders", 0), c.HoldReplication("orders", 0)
			ctx, sent := within(t, time.Minute), kgo.AbortingFirstErrPromise(cl)
			for p := range int32(partitions) {
				if p == partitions/2 {
					c.Wait("a record that only the leader has", func() bool { return c.Partition("orders", 0).Log(leader.ID()).LogEnd == 1 })
					stop(leader)
					release()
				}
				cl.Produce(ctx, &kgo.Record{Topic: "orders", Partition: p, Value: fmt.Append(nil, p)}, sent.Promise())
			}
			leader.Restart()
			if err := sent.Err(); err != nil {
				t.Fatal(err)
			}
			c.WaitHealthy()
			for p := range int32(partitions) {
				if got := c.Records("orders", p); len(got) != 1 || string(got[0].Value) != fmt.Sprint(p) {
					t.Errorf("orders/%d has %v", p, got)
				}
			}
		})
	}
}
