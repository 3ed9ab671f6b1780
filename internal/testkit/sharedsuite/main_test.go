package shop

import (
	"log"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

var kafka minikafka.UncheckedCluster

func TestMain(m *testing.M) {
	var err error
	kafka, err = minikafka.New(minikafka.Brokers(3), minikafka.Config("default.replication.factor", "3"))
	if err != nil {
		log.Fatal(err)
	}
	m.Run()
	if err := kafka.Close(); err != nil {
		log.Fatal(err)
	}
}

func TestProduce(t *testing.T) {
	t.Parallel()
	minikafka.Use(t, kafka).ExpectCount("payments", 1)
	send(t, "payments", "10 EUR")
}

// This test is not parallel, so no other test runs while the broker is down.
func TestProduceDuringACrash(t *testing.T) {
	c := minikafka.Use(t, kafka, minikafka.RequireNoLoss())
	send(t, "orders", "a book")
	c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
	send(t, "orders", "a pen")
}

func send(t *testing.T, topic, value string) {
	t.Helper()
	producer, err := kgo.NewClient(
		kgo.SeedBrokers(kafka.Addrs()...),
		kgo.AllowAutoTopicCreation(),
		kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RecordDeliveryTimeout(time.Minute),
		kgo.UnknownTopicRetries(-1),
	)
	check(t, err)
	defer producer.Close()
	check(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
