package clientlog_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

func TestUnknownTopicGetsOneWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		for want, q := range map[string]kmsg.Request{
			"topic=odrers nearestTopic=orders": creating("odrers"),
			"topic=ORDERS nearestTopic=orders": metadata("orders", "ORDERS"),
			"request=Produce topic=a":          produce("a", 1, rawclient.NewBatch("a book")),
			"request=Fetch topic=b":            fetch("b"),
			"topic=c":                          &kmsg.ConsumerGroupHeartbeatRequest{SubscribedTopicNames: []string{"c"}},
			"topic=d":                          &kmsg.ShareGroupHeartbeatRequest{Version: 1, SubscribedTopicNames: []string{"d"}},
		} {
			s.ask(q, q)
			time.Sleep(time.Second)
			s.want("", want)
			_, _ = s.dial("other").Request(q)
			time.Sleep(time.Second)
			s.want("")
		}
	}, minikafka.Config("auto.create.topics.enable", "false"))
}

func TestOrdinaryClientsGetNoWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.ask(metadata(), metadata("orders", "__transaction_state"), creating("automatic"), metadata("orders2"))
		time.Sleep(900 * time.Millisecond)
		s.CreateTopic("orders2", 1)
		s.DeleteTopic("orders")
		s.ask(metadata("orders"))
		time.Sleep(2 * time.Second)
		s.want("")
	})
}

func TestConsumerMayAwaitAutomaticCreation(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.ask(metadata("a"), &kmsg.ConsumerGroupHeartbeatRequest{SubscribedTopicNames: []string{"b"}})
		time.Sleep(time.Minute)
		s.want("")
		for want, q := range map[string]kmsg.Request{
			"topic=odrers nearestTopic=orders": metadata("odrers"),
			"topic=not/valid":                  metadata("not/valid"),
			"request=Produce topic=a":          produce("a", 1, rawclient.NewBatch("a book")),
			"request=Fetch topic=b":            fetch("b"),
		} {
			s.ask(q)
			time.Sleep(time.Second)
			s.want("", want)
		}
	})
}

func TestInvalidNameGetsItsReason(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		for name, reason := range map[string]string{
			"shop/orders":            "characters other than ASCII alphanumerics",
			"..":                     "is not allowed",
			strings.Repeat("a", 250): "longer than the max allowed length",
			strings.Repeat("b", 999): "longer than the max allowed length",
		} {
			s.ask(metadata(name))
			time.Sleep(time.Second)
			if log := strings.Join(s.take(""), "\n"); !strings.Contains(log, reason) || strings.Contains(log, "create") {
				s.t.Errorf("want the reason %q, and no advice to create the topic; got %s", reason, log)
			}
		}
	})
}

func TestOtherNumberIsNoTypo(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.ask(metadata("orders-v2", "orders2", "test-1456", "test-12"))
		time.Sleep(time.Second)
		s.want("")
		for _, typo := range []string{"0rders", "test_1123", "tset-1123"} {
			s.ask(metadata(typo))
			time.Sleep(time.Second)
			s.want("", "topic="+typo+" nearestTopic=")
		}
	}, minikafka.Topic("test-1123", 1))
}

func TestFloodsLeaveRoomForOtherWarnings(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		for client := range 24 {
			conn := s.dial(fmt.Sprint("client-", client))
			for i := range 50 {
				_, _ = conn.Request(metadata(fmt.Sprint("topic-", client, "-", i)))
			}
			time.Sleep(time.Second)
		}
		if lines := s.take(""); len(lines) != 100 {
			s.t.Errorf("want 50 unknown topics and 50 denials, got %d warnings", len(lines))
		}
		s.ask(&kmsg.MetadataRequest{Version: 99})
		s.want("", "clientID=shop")
	}, minikafka.Config("auto.create.topics.enable", "false"),
		minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		func(o *minikafka.Options) { o.Refusals = nil })
}

func TestDenialGetsOneWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.ask(metadata(), &kmsg.DescribeTopicPartitionsRequest{}, &kmsg.ListGroupsRequest{}, &kmsg.ListTransactionsRequest{},
			&kmsg.DescribeClusterRequest{IncludeClusterAuthorizedOperations: true}, &kmsg.ListPartitionReassignmentsRequest{},
			&kmsg.DescribeConfigsRequest{Version: 1, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"}}})
		s.want("")
		for want, q := range map[string]kmsg.Request{
			"DESCRIBE resource=TOPIC:orders":                  metadata("orders"),
			"WRITE resource=TOPIC:orders":                     produce("orders", 1, rawclient.NewBatch("a book")),
			"READ resource=TOPIC:orders":                      fetch("orders"),
			"READ resource=GROUP:readers":                     &kmsg.JoinGroupRequest{Group: "readers"},
			"WRITE resource=TRANSACTIONAL_ID:writer":          &kmsg.InitProducerIDRequest{TransactionalID: new("writer")},
			"IDEMPOTENT_WRITE resource=CLUSTER:kafka-cluster": &kmsg.InitProducerIDRequest{},
			"DESCRIBE resource=TOPIC:bills":                   &kmsg.DescribeTopicPartitionsRequest{Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: "bills"}}},
		} {
			s.ask(q, q)
			s.want("", "user=User:ANONYMOUS operation="+want)
		}
	}, minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
}

func TestDeletedOffsetsLeaveRoomForRefusalsOfTheirClient(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		for i := range 60 {
			topic := fmt.Sprint("emptied-", i)
			s.CreateTopic(topic, 1)
			s.Produce(topic, 0, minikafka.Values("a book")...)
			s.ask(&kmsg.DeleteRecordsRequest{TimeoutMillis: 1000, Topics: []kmsg.DeleteRecordsRequestTopic{{
				Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}},
			}}}, fetch(topic))
		}
		if lines := s.take("offset has been deleted"); len(lines) != 50 {
			s.t.Errorf("got %d warnings of deleted offsets, want 50", len(lines))
		}
		s.ask(produce("orders", 7, rawclient.NewBatch("a book")))
		s.want("", "invalid acks")
	}, func(o *minikafka.Options) { o.Refusals = nil })
}
