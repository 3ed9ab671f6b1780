package service

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A payment is one record of the input, with the calls of its client.
type payment struct {
	id string
	// commit commits the offset at once, or marks it if the client commits by the clock.
	commit func()
	// sendReceipt waits for the broker's acknowledgement.
	sendReceipt func() error
}

// A client reads the topic payments until ctx ends or handle fails. All have their default timers.
type client func(ctx context.Context, brokers []string, commitsByClock bool, handle func(payment) error) error

var clients = map[string]client{"franz-go": withFranzGo, "sarama": withSarama, "kafka-go": withKafkaGo}

func withFranzGo(ctx context.Context, brokers []string, commitsByClock bool, handle func(payment) error) error {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("payments"), kgo.AlwaysRetryEOF()}
	if commitsByClock {
		options = append(options, kgo.AutoCommitMarks())
	} else {
		options = append(options, kgo.DisableAutoCommit())
	}
	cl, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for ctx.Err() == nil {
		for _, r := range cl.PollFetches(ctx).Records() {
			p := payment{id: string(r.Value), commit: func() { cl.MarkCommitRecords(r) }}
			if !commitsByClock {
				p.commit = func() { _ = cl.CommitRecords(context.WithoutCancel(ctx), r) } // After a failure, the payment comes again.
			}
			p.sendReceipt = func() error {
				return cl.ProduceSync(context.WithoutCancel(ctx), &kgo.Record{Topic: "receipts", Value: r.Value}).FirstErr()
			}
			if err := handle(p); err != nil {
				return err
			}
		}
	}
	return nil
}

func withKafkaGo(ctx context.Context, brokers []string, commitsByClock bool, handle func(payment) error) error {
	config := kafka.ReaderConfig{Brokers: brokers, GroupID: "billing", Topic: "payments"}
	if commitsByClock {
		config.CommitInterval = time.Second
	}
	reader := kafka.NewReader(config)
	defer reader.Close()
	transport := &kafka.Transport{}
	defer transport.CloseIdleConnections()
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Transport: transport, Topic: "receipts", RequiredAcks: kafka.RequireAll, BatchSize: 1}
	defer writer.Close()
	for {
		m, err := reader.FetchMessage(ctx)
		if err != nil {
			return err
		}
		err = handle(payment{
			id:          string(m.Value),
			commit:      func() { _ = reader.CommitMessages(context.WithoutCancel(ctx), m) }, // After a failure, the payment comes again.
			sendReceipt: func() error { return writer.WriteMessages(context.WithoutCancel(ctx), kafka.Message{Value: m.Value}) },
		})
		if err != nil {
			return err
		}
	}
}

func withSarama(ctx context.Context, brokers []string, commitsByClock bool, handle func(payment) error) error {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = commitsByClock
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	group, err := sarama.NewConsumerGroup(brokers, "billing", config)
	if err != nil {
		return err
	}
	defer group.Close()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	each := func(session sarama.ConsumerGroupSession, m *sarama.ConsumerMessage) error {
		commit := func() {
			session.MarkMessage(m, "")
			if !commitsByClock {
				session.Commit()
			}
		}
		send := func() error {
			_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "receipts", Value: sarama.ByteEncoder(m.Value)})
			return err
		}
		err := handle(payment{string(m.Value), commit, send})
		if err != nil {
			fail(err)
		}
		return err
	}
	for ctx.Err() == nil && err == nil {
		err = group.Consume(ctx, []string{"payments"}, saramaHandler(each))
	}
	return errors.Join(err, context.Cause(ctx))
}

// saramaHandler is called for each message of a claim, until it fails.
type saramaHandler func(sarama.ConsumerGroupSession, *sarama.ConsumerMessage) error

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		if err := h(session, m); err != nil {
			return err
		}
	}
	return nil
}
