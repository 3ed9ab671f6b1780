package recordapi_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/replication"
)

// The package log tests how records are checked and cleaned. These tests check which configs and bounds the broker gives it.

// keyed returns a batch for partition 0 whose record has the key k.
func keyed(b rawclient.Batch) produced {
	b.Records[0].Key = []byte("k")
	return batchTo(0, b)
}

// storeSlowly appends records of one key, and lets a second pass after each.
func (c cluster) storeSlowly(values ...string) {
	c.t.Helper()
	for _, value := range values {
		c.succeed(leader, produce(1, keyed(rawclient.NewBatch(value))))
		time.Sleep(time.Second)
	}
}

// cleaning gives each record of storeSlowly a segment, which is cleaned at once.
func cleaning(policy string) []minikafka.Option {
	return []minikafka.Option{
		minikafka.Config("log.cleanup.policy", policy), minikafka.Config("log.roll.ms", "1"),
		minikafka.Config("log.retention.ms", "1"), minikafka.Config("log.retention.check.interval.ms", "500"),
		minikafka.Config("log.cleaner.min.cleanable.ratio", "0"), minikafka.Config("log.cleaner.backoff.ms", "500"),
	}
}

func TestBoundsOfRetention(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.storeSlowly("a")
		release := c.HoldReplication("orders", 0)
		c.storeSlowly("b", "c")
		c.check("only committed records expire", leader, listOffsets(at(replication.TimeEarliest)), "0: offset=1 epoch=0")
		c.SetTopicConfig("orders", "retention.ms", "-1")
		release()
		c.storeSlowly("d")
		c.check("the policy delete does not compact", leader, fetch(from(0, 1)), "0: 1/4/4 b c d")
	}, cleaning("delete")...)
}

func TestBoundsOfCompaction(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.check("a record needs a key", leader, produce(1, to(0, "a")), "0: INVALID_RECORD start=0 record=0 message")
		c.storeSlowly("a", "b")
		release := c.HoldReplication("orders", 0)
		c.storeSlowly("c", "d")
		c.check("only a committed record replaces another, and none expires", leader, fetch(from(0, 0)), "0: 0/2/2 b")
		release()
		x := c.begin("x", 0)
		c.succeed(leader, x.produce(keyed(rawclient.NewBatch("x").From(x.producer, 0, 0).InTransaction())))
		c.storeSlowly("e", "f", "g")
		c.check("compaction ends at an open transaction", leader, fetch(from(0, 0)), "0: 0/4/8 d x e f g")
	}, cleaning("compact")...)
}

func TestCompactionWaitsForATransactionAtOffsetZero(t *testing.T) {
	inCluster(t, func(c cluster) {
		x := c.begin("x", 0)
		c.succeed(leader, x.produce(keyed(rawclient.NewBatch("x").From(x.producer, 0, 0).InTransaction())))
		c.storeSlowly("a", "b", "c")
		c.check("nothing is compacted behind an open transaction", leader, fetch(from(0, 0)), "0: 0/0/4 x a b c")
	}, cleaning("compact")...)
}

func TestProducersExpire(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.succeed(leader, produce(-1, batchTo(0, rawclient.NewBatch("a").From(7, 0, 0))))
		gap := produce(-1, idempotent(0, 5))
		time.Sleep(2 * time.Second)
		c.check("a producer is known until it expires", leader, gap, "0: OUT_OF_ORDER_SEQUENCE_NUMBER start=0")
		time.Sleep(2 * time.Second)
		c.check("afterwards it may begin with any sequence", leader, gap, "0: offset=1 start=0")
	}, minikafka.Config("producer.id.expiration.ms", "3000"), minikafka.Config("producer.id.expiration.check.interval.ms", "500"))
}

func TestBrokerConfigsReachExistingTopics(t *testing.T) {
	inCluster(t, func(c cluster) {
		set := func(broker, name, value string) {
			c.succeed(leader, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: broker,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
			}}})
		}
		c.Broker(2).Shutdown()
		set("", "min.insync.replicas", "3")
		c.check("a config of the cluster", leader, produce(-1, to(0, "a")), "0: NOT_ENOUGH_REPLICAS start=0")
		set("0", "message.max.bytes", "0")
		c.check("a config of one broker", leader, produce(1, to(0, "a")), "0: MESSAGE_TOO_LARGE")
	})
}

func TestMinimumISRAboveTheReplicationFactor(t *testing.T) {
	for kafkaVersion, want := range map[string]string{
		"3.6": "0: NOT_ENOUGH_REPLICAS_AFTER_APPEND offset=0 start=0 after 200ms",
		"3.7": "0: offset=0 start=0 after 200ms",
	} {
		t.Run(kafkaVersion, func(t *testing.T) {
			inCluster(t, func(c cluster) {
				release := c.HoldReplication("orders", 0)
				raise := func() { c.SetTopicConfig("orders", "min.insync.replicas", "4") }
				c.check("it counts only before Kafka 3.7", leader, produce(-1, to(0, "a")), want, raise, release)
			}, minikafka.KafkaVersion(kafkaVersion))
		})
	}
}
