// integration/kfake also runs this file on franz-go's kfake, with the import changed.
package kfake_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/minikafka/minikafka/server/kfake"
)

func TestClusterAsClientsSeeIt(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(1, "orders"))
	c.CoordinatorFor("readers")
	all, err := kmsg.NewPtrMetadataRequest().RequestWith(patient(t), connect(t, c).Broker(0))
	equal(t, "metadata", err, nil)
	equal(t, "id", *all.ClusterID, "kfake")
	equal(t, "topics", len(all.Topics), 1)
}

func TestMoveToTheLeaderRaisesTheEpoch(t *testing.T) {
	t.Parallel()
	for _, brokers := range []int{1, 3} {
		c := start(t, kfake.NumBrokers(brokers), kfake.SeedTopics(1, "orders"))
		cl := connect(t, c)
		equal(t, "offset", produce(t, cl), 0)
		equal(t, "move", c.MoveTopicPartition("orders", 0, c.LeaderFor("orders", 0)), nil)
		equal(t, "epoch", describe(t, cl.Broker(0), "orders").Partitions[0].LeaderEpoch, 1)
		equal(t, "offset", produce(t, cl), 1)
		c.ShufflePartitionLeaders()
		equal(t, "a later epoch", c.PartitionInfo("orders", 0).Epoch > 1, true)
		equal(t, "offset", produce(t, cl), 2)
	}
}

func TestAfterRemoveNode(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1))
	equal(t, "remove", errors.Join(c.RemoveNode(0), c.RemoveNode(1)), nil)
	cl := connect(t, c, append(createsTopics, kgo.TransactionalID("shop"))...)
	for factor, want := range map[int16]int16{-1: 0, 2: kerr.InvalidReplicationFactor.Code} {
		topic := kmsg.CreateTopicsRequestTopic{Topic: fmt.Sprint("bills", factor), NumPartitions: 1, ReplicationFactor: factor}
		q := kmsg.CreateTopicsRequest{TimeoutMillis: 60000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
		answer, err := q.RequestWith(patient(t), cl)
		equal(t, "create", err, nil)
		equal(t, topic.Topic, answer.Topics[0].ErrorCode, want)
	}
	equal(t, "begin", cl.BeginTransaction(), nil)
	produce(t, cl)
	equal(t, "last stable offset", c.PartitionInfo("orders", 0).LastStableOffset, 0)
	equal(t, "commit", cl.EndTransaction(patient(t), kgo.TryCommit), nil)
	member := connect(t, c, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"))
	equal(t, "records of the group", member.PollFetches(patient(t)).NumRecords(), 1)
}

func TestTopicAndPartitionInfo(t *testing.T) {
	t.Parallel()
	c := start(t)
	equal(t, "create", c.CreateTopic("orders", 2, map[string]string{"retention.ms": "-1"}), nil)
	topic := c.TopicInfo("orders")
	equal(t, "topic", fmt.Sprint(topic.NumReplicas, len(topic.Configs), " ", *topic.Configs["retention.ms"]), "3 1 -1")
	equal(t, "by its id", c.TopicIDInfo(topic.TopicID).Topic, "orders")
	cl := connect(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, ms := range []int64{5, 7} {
		equal(t, "produce", cl.ProduceSync(patient(t), &kgo.Record{Topic: "orders", Timestamp: time.UnixMilli(ms)}).FirstErr(), nil)
	}
	equal(t, "delete", c.DeleteRecords("orders", 0, 1), nil)
	all := c.PartitionInfos("orders")
	equal(t, "partitions", len(all), 2)
	equal(t, "bytes", all[0].NumBytes > 0, true)
	equal(t, "partition", *all[0], kfake.PartitionInfo{
		HighWatermark: 2, LastStableOffset: 2, LogStartOffset: 1, MaxTimestamp: 7, NumBytes: all[0].NumBytes, Leader: c.LeaderFor("orders", 0),
	})
	equal[error](t, "beyond the end", c.DeleteRecords("orders", 0, 3), kerr.OffsetOutOfRange)
	equal(t, "unknown topic", c.TopicInfo("bills"), nil)
	equal(t, "unknown partition", c.PartitionInfo("orders", 2), nil)
}

func TestGroupInfo(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(1, "orders"))
	equal(t, "unknown group", c.GroupInfo("readers"), nil)
	cl := connect(t, c, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.ClientID("ann"), kgo.DisableAutoCommit())
	produce(t, cl)
	equal(t, "commit", cl.CommitRecords(patient(t), cl.PollFetches(patient(t)).Records()...), nil)
	c.RehashCoordinators()
	g, err := c.WaitGroupStable(patient(t), "readers", 1)
	equal(t, "wait", err, nil)
	m := g.Members[0]
	equal(t, "group", fmt.Sprintln(m.ClientID, m.SubscribedTopics, g.NumAssigned(), g.Commits["orders"][0].Offset), "ann [orders] 1 1\n")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = c.WaitGroupStable(ended, "readers", 2)
	equal(t, "wait for two", err, context.Canceled)
}

func TestSetGroupConfigs(t *testing.T) {
	t.Parallel()
	c := start(t)
	const name = "share.auto.offset.reset"
	c.SetGroupConfigs("workers", map[string]string{name: "earliest"})
	group := kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "workers", ConfigNames: []string{name}}
	q := kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{group}}
	answer, err := q.RequestWith(patient(t), connect(t, c).Broker(2))
	equal(t, "describe", err, nil)
	equal(t, name, *answer.Resources[0].Configs[0].Value, "earliest")
}

func TestFault(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(1, "orders"))
	cl := connect(t, c, kgo.DisableIdempotentWrite())
	keys := []kmsg.Key{kmsg.Produce}
	seen := c.Fault(kfake.Fault{Keys: keys, Observe: true, Count: -1})
	refuse := c.Fault(kfake.Fault{Keys: keys, Topic: "orders", Err: kerr.PolicyViolation, Count: -1})
	err := cl.ProduceSync(patient(t), &kgo.Record{Topic: "orders"}).FirstErr()
	equal(t, "refused", errors.Is(err, kerr.PolicyViolation), true)
	refuse.Remove()
	c.Fault(kfake.Fault{Keys: keys, Err: kerr.RequestTimedOut})
	equal(t, "offset of the retry", produce(t, cl), 1)
	equal(t, "wait", seen.Wait(patient(t), 3), nil)
	equal(t, "hits", refuse.Hits(), 1)
}

func TestUser(t *testing.T) {
	t.Parallel()
	write := kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationWrite, Allow: true,
	}
	c := start(t, kfake.SeedTopics(1, "orders", "bills"), kfake.EnableSASL(), kfake.EnableACLs(), kfake.User("PLAIN", "ann", "secret", write))
	cl := connect(t, c, kgo.SASL(plain.Auth{User: "ann", Pass: "secret"}.AsMechanism()), kgo.DisableIdempotentWrite())
	produce(t, cl)
	equal(t, "another topic", describe(t, cl.Broker(0), "bills").ErrorCode, kerr.TopicAuthorizationFailed.Code)
}

func TestBatchRecords(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(1, "orders"))
	sent := make(chan []byte, 1)
	c.ControlKey(kmsg.Produce.Int16(), func(q kmsg.Request) (kmsg.Response, error, bool) {
		c.DropControl()
		sent <- append([]byte(nil), q.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records...)
		return nil, nil, false
	})
	value := strings.Repeat("compressed ", 100)
	equal(t, "produce", connect(t, c).ProduceSync(patient(t), &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr(), nil)
	var batch kmsg.RecordBatch
	equal(t, "batch", batch.ReadFrom(receive(t, "the request", sent)), nil)
	records, err := kfake.BatchRecords(batch)
	equal(t, "decode", err, nil)
	equal(t, "value", string(records[0].Value), value)
	equal(t, "length", int(records[0].Length), len(records[0].AppendTo(nil))-2)
}
