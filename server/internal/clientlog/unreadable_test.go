package clientlog_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

const unreadable = "consumers cannot read it"

// onBrokers gives a topic one partition, whose first replica leads.
func onBrokers(topic string, minISR int, replicas ...int32) minikafka.Option {
	return minikafka.Topic(topic, 1, minikafka.Replicas(0, replicas...), minikafka.TopicConfig("min.insync.replicas", fmt.Sprint(minISR)))
}

func TestExactlyAnUnreadableRecordGetsAWarning(t *testing.T) {
	for _, version := range []string{"3.6", "4.1"} {
		for minISR := 1; minISR <= 4; minISR++ {
			for inSync := 1; inSync <= 3; inSync++ {
				for acks := int16(-1); acks <= 1; acks++ {
					t.Run(fmt.Sprintf("%s min=%d isr=%d acks=%d", version, minISR, inSync, acks), func(t *testing.T) {
						onStage(t, slog.LevelWarn, func(s *stage) {
							for _, b := range s.Brokers()[inSync:] {
								b.Crash()
							}
							q := produce("bills", acks, rawclient.NewBatch("a bill"))
							q.Version = 9 // the newest of Kafka 3.6
							if err := s.dial("shop").Send(q); err != nil {
								s.t.Fatal(err)
							}
							time.Sleep(time.Second)

							isHidden := len(s.Broker(0).Records("bills", 0)) > len(s.Records("bills"))
							if want := acks != -1 && inSync < min(minISR, 3); isHidden != want {
								s.t.Fatalf("the record is hidden: %v, want %v", isHidden, want)
							}
							if isHidden {
								s.want(unreadable, fmt.Sprintf("clientID=shop topic=bills partition=0 acks=%d", acks))
							} else {
								s.want(unreadable)
							}
						}, minikafka.Brokers(3), minikafka.KafkaVersion(version), onBrokers("bills", minISR, 0, 1, 2))
					})
				}
			}
		}
	}
}

func TestEachTopicWithUnreadableRecordsGetsOneWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.Broker(1).Shutdown()
		for i, topic := range []string{"bills", "bills", "refunds", "bills"} {
			_, _ = s.dial(fmt.Sprint("client-", i)).Request(produce(topic, 1, rawclient.NewBatch("a bill")))
		}
		s.want(unreadable, "clientID=client-0 topic=bills", "clientID=client-2 topic=refunds")

		s.DeleteTopic("bills")
		s.CreateTopic("bills", 1, minikafka.Replicas(0, 0, 1), minikafka.TopicConfig("min.insync.replicas", "2"))
		s.ask(produce("bills", 1, rawclient.NewBatch("a bill")))
		s.want(unreadable, "clientID=shop topic=bills")
	}, minikafka.Brokers(2), onBrokers("bills", 2, 0, 1), onBrokers("refunds", 2, 0, 1))
}

func TestEachOutageGetsOneWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		for range 2 {
			s.Broker(1).Shutdown()
			s.ask(produce("bills", 1, rawclient.NewBatch("a bill")))
			s.ask(produce("bills", 1, rawclient.NewBatch("another bill")))
			s.want(unreadable, "clientID=shop topic=bills")
			s.Broker(1).Restart()
			s.WaitHealthy()
		}
	}, minikafka.Brokers(2), onBrokers("bills", 2, 0, 1))
}

func TestRetryOfAReadableRecordGetsNoWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		q := produce("bills", 1, rawclient.NewBatch("a bill").From(7, 0, 0))
		s.ask(q)
		s.Wait("the high watermark", func() bool { return len(s.Records("bills")) == 1 })
		s.Broker(1).Shutdown()
		if code := s.ask(q).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
			s.t.Fatalf("the retry has failed with the error %d", code)
		}
		s.want(unreadable)
	}, minikafka.Brokers(2), onBrokers("bills", 2, 0, 1))
}

// Both end by themselves.
func TestAccidentAndReassignmentCauseNoWarning(t *testing.T) {
	for name, begin := range map[string]func(*stage){
		"an accident": func(s *stage) { s.Accident(minikafka.TooFewReplicas, "bills", 0) },
		"a reassignment": func(s *stage) {
			reassign := func(replicas ...int32) {
				s.ask(&kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 1000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
					Topic: "bills", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}},
				}}})
				time.Sleep(time.Second)
			}
			reassign(0)
			s.Broker(1).Shutdown()
			reassign(0, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				begin(s)
				s.ask(produce("bills", 1, rawclient.NewBatch("a bill")))
				if state := s.Partition("bills", 0); state.HighWatermark != 0 || state.Log(0).LogEnd != 1 {
					s.t.Fatalf("the record is not hidden: %+v", state)
				}
				s.want(unreadable)
			}, minikafka.Brokers(2), onBrokers("bills", 2, 0, 1))
		})
	}
}
