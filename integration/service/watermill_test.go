package service

import (
	"context"
	"testing"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill/message"

	"github.com/minikafka/minikafka"
)

// route runs Watermill's router with one handler, which charges a payment, and returns its receipt. After an error, the router
// delivers the payment again.
func route(ctx context.Context, brokers []string, charge func(id string) error) error {
	logger := watermill.NopLogger{}
	producer := kafka.DefaultSaramaSyncPublisherConfig()
	producer.Producer.RequiredAcks = sarama.WaitForAll
	publisher, err := kafka.NewPublisher(kafka.PublisherConfig{Brokers: brokers, Marshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: producer}, logger)
	if err != nil {
		return err
	}
	defer publisher.Close()
	consumer := kafka.DefaultSaramaSubscriberConfig()
	consumer.Consumer.Offsets.Initial = sarama.OffsetOldest
	subscriber, err := kafka.NewSubscriber(kafka.SubscriberConfig{
		Brokers: brokers, ConsumerGroup: "billing", Unmarshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: consumer,
	}, logger)
	if err != nil {
		return err
	}
	defer subscriber.Close()
	router, err := message.NewRouter(message.RouterConfig{}, logger)
	if err != nil {
		return err
	}
	router.AddHandler("billing", "payments", subscriber, "receipts", publisher, func(m *message.Message) ([]*message.Message, error) {
		return []*message.Message{message.NewMessage(watermill.NewUUID(), m.Payload)}, charge(string(m.Payload))
	})
	return router.Run(ctx)
}

func TestWatermill(t *testing.T) {
	t.Parallel()
	unlessSampled(t, false)
	ids := []string{"pay-001", "pay-002", "pay-003", "pay-004", "pay-005", "pay-006"}
	output := expectPass(t, func() {
		minikafka.TestService(t, func(t *testing.T, c *minikafka.Cluster) (s minikafka.Service) {
			db := newLedger(t)
			c.Produce("payments", 0, minikafka.Values(ids[:3]...)...)
			c.Produce("payments", 1, minikafka.Values(ids[3:]...)...)
			s.Start = func(write minikafka.Write) (func(context.Context) error, error) {
				charge := func(id string) error { return write("charge", func() error { return db.ChargeOnce(id) }) }
				return func(ctx context.Context) error { return route(ctx, c.Addrs(), charge) }, nil
			}
			s.Check = func() error {
				return (&database{ledger: db.Charges()}).check(ids, minikafka.Strings(c.Records("receipts")))
			}
			return s
		}, minikafka.Topic("payments", 2), minikafka.Topic("receipts", 1))
	})
	requireNone(t, output, noRebalance)
}
