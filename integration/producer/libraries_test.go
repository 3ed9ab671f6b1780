package producer

import (
	"context"
	"errors"
	"flag"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/rcrowley/go-metrics"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// This file has safe producers of the three libraries, which work in both kinds of time.

var realTime = flag.Bool("real-time", false, "test the subject over TCP, although it could use virtual time")

type opener = func(*minikafka.Cluster) (minikafka.Producer, error)

// inVirtualTime returns a subject that uses virtual time, unless it gets the flag -real-time.
func inVirtualTime(open opener, x options) func(*testing.T) {
	return func(t *testing.T) {
		x := x
		x.VirtualTime = !*realTime
		minikafka.TestProducer(t, "orders", open, minikafka.Exploring(x))
	}
}

// withoutMetrics prepares a subject that uses sarama.
func withoutMetrics(subject func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) {
		metrics.UseNilMetrics = true
		subject(t)
	}
}

// onFranzGo opens one kind of code.
func onFranzGo(choose func(*shop, *minikafka.Producer), opts ...kgo.Opt) opener {
	return func(c *minikafka.Cluster) (minikafka.Producer, error) {
		usual := []kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DefaultProduceTopic("orders"), kgo.AlwaysRetryEOF()}
		client, err := kgo.NewClient(append(usual, opts...)...)
		s := &shop{client}
		p := minikafka.Producer{Close: s.Close}
		choose(s, &p)
		return p, err
	}
}

func saramaConfig(c *minikafka.Cluster) *sarama.Config {
	config := sarama.NewConfig()
	config.Net.Proxy.Enable = true
	config.Net.Proxy.Dialer = c
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 3000
	config.Producer.Return.Successes = true
	config.Metadata.Retry.Max = 60
	config.Metadata.Timeout = 2 * time.Minute
	return config
}

func saramaOrder(m minikafka.Message) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: "orders", Key: sarama.StringEncoder(m.Key), Value: sarama.StringEncoder(m.ID), Metadata: m}
}

func onSarama(c *minikafka.Cluster) (minikafka.Producer, error) {
	producer, err := sarama.NewSyncProducer(c.Addrs(), saramaConfig(c))
	if err != nil {
		return minikafka.Producer{}, err
	}
	return minikafka.Producer{
		Send: func(m minikafka.Message) {
			_, _, err := producer.SendMessage(saramaOrder(m))
			m.Done(err)
		},
		Close: producer.Close,
	}, nil
}

func onKafkaGo(c *minikafka.Cluster) (minikafka.Producer, error) {
	transport := &kafka.Transport{Dial: c.DialContext}
	return thenCloses(kafkaGoShop(c, transport), transport), nil
}

// onDefaultTransport is for code that takes no transport. Its runs must not overlap.
func onDefaultTransport(c *minikafka.Cluster) (minikafka.Producer, error) {
	transport := &kafka.Transport{Dial: c.DialContext}
	kafka.DefaultTransport = transport
	return thenCloses(kafkaGoShop(c, nil), transport), nil
}

func thenCloses(p minikafka.Producer, transport *kafka.Transport) minikafka.Producer {
	closeShop := p.Close
	p.Close = func() error {
		defer transport.CloseIdleConnections()
		return closeShop()
	}
	return p
}

// kafkaGoShop can duplicate records, because kafka-go is not idempotent.
func kafkaGoShop(c *minikafka.Cluster, transport kafka.RoundTripper) minikafka.Producer {
	w := &kafka.Writer{
		Addr: kafka.TCP(c.Addrs()...), Topic: "orders", Transport: transport, Balancer: &kafka.Hash{},
		RequiredAcks: kafka.RequireAll, BatchTimeout: 5 * time.Millisecond,
	}
	return minikafka.Producer{
		Send: func(m minikafka.Message) {
			m.Done(writeWithRetries(w, kafka.Message{Key: []byte(m.Key), Value: []byte(m.ID)}))
		},
		Close: w.Close,
	}
}

func writeWithRetries(w *kafka.Writer, message kafka.Message) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for {
		err := w.WriteMessages(ctx, message)
		if err == nil {
			return nil
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		}
	}
}
