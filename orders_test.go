package minikafka_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

// TestOrders is the test that README.md and docs/GO.md show.
func TestOrders(t *testing.T) {
	for acks, lost := range map[kgo.Acks]int64{kgo.LeaderAck(): 1, kgo.AllISRAcks(): 0} { // acks=1, acks=all
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
		producer, _ := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"),
			kgo.RequiredAcks(acks), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
		t.Cleanup(producer.Close)

		c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
		if err := producer.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if report := c.Audit(); report.Count(audit.Lost) != lost {
			t.Errorf("want %d lost: %v", lost, report)
		}
	}
}
