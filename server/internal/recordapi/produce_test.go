package recordapi_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/log"
)

type produced = kmsg.ProduceRequestTopicPartition

// produce returns a request for orders with a timeout of one second.
func produce(acks int16, partitions ...produced) *kmsg.ProduceRequest {
	return produceTo("orders", acks, partitions...)
}

func produceTo(topic string, acks int16, partitions ...produced) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{
		Version: 9, Acks: acks, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}},
	}
}

func to(partition int32, values ...string) produced {
	return batchTo(partition, rawclient.NewBatch(values...))
}

func batchTo(partition int32, b rawclient.Batch) produced {
	return produced{Partition: partition, Records: b.Bytes()}
}

// idempotent returns a batch of producer 7 for partition 0, with the timestamp 5.
func idempotent(epoch int16, sequence int32) produced {
	return batchTo(0, rawclient.NewBatch("a").At(5).From(7, epoch, sequence))
}

func (c cluster) zstd() produced {
	c.t.Helper()
	raw, err := log.BuildBatch([]log.Record{{}}, log.BatchOptions{Codec: log.CodecZstd, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
	c.must(err)
	return produced{Records: raw}
}

func TestProduceRefusals(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.Accept("lost") // The rows with acks=0 are refused on purpose.
		c.MoveTransactionCoordinator("x", outsider)
		a := to(0, "a")
		damaged, tooShort := to(0, "a"), to(1, "a")
		damaged.Records[len(damaged.Records)-2]++
		binary.BigEndian.PutUint32(tooShort.Records[8:], 13)
		future := batchTo(0, rawclient.NewBatch("a").At(time.Now().Add(2*time.Hour).UnixMilli()))
		for _, row := range []struct {
			rule    string
			broker  int32
			request kmsg.Request
			want    string
		}{
			{"acks is at most 1", leader, produce(2, a), "0: INVALID_REQUIRED_ACKS"},
			{"acks is at least -1", leader, produce(-2, a), "0: INVALID_REQUIRED_ACKS"},
			{"the topic must exist", leader, produceTo("bills", 1, a), "0: UNKNOWN_TOPIC_OR_PARTITION"},
			{"the topic id must exist", leader, version(13, produce(1, a)), "0: UNKNOWN_TOPIC_ID"},
			{"the partition is checked before acks", leader, produce(2, to(2, "a")), "2: UNKNOWN_TOPIC_OR_PARTITION"},
			{"no partition is negative", leader, produce(1, to(-1, "a")), "-1: UNKNOWN_TOPIC_OR_PARTITION"},
			{"clients cannot write to internal topics", outsider, produceTo("__transaction_state", 1, a), "0: INVALID_TOPIC_EXCEPTION"},
			{"the role is checked before the batch", follower, produce(1, damaged), "0: NOT_LEADER_OR_FOLLOWER"},
			{"a follower names the leader", follower, version(10, produce(1, a)), "0: NOT_LEADER_OR_FOLLOWER leader=0 epoch=0 address of 0"},
			{"so does a broker without a replica", outsider, version(10, produce(1, a)), "0: NOT_LEADER_OR_FOLLOWER leader=0 epoch=0 address of 0"},
			{"the checksum must match", leader, version(10, produce(1, damaged)), "0: CORRUPT_MESSAGE"},
			{"an impossible length refuses all partitions", leader, produce(1, a, tooShort), "0: CORRUPT_MESSAGE message 1: CORRUPT_MESSAGE message"},
			{"a partition gets one batch", leader, produce(1, produced{Records: slices.Repeat(a.Records, 2)}), "0: INVALID_RECORD"},
			{"message.max.bytes applies", leader, produce(1, to(0, strings.Repeat("a", 1000))), "0: MESSAGE_TOO_LARGE"},
			{"an invalid record is named", leader, produce(1, future), "0: INVALID_TIMESTAMP start=0 record=0 message"},
			{"zstd needs version 7", leader, version(6, produce(1, c.zstd())), "0: UNSUPPORTED_COMPRESSION_TYPE"},
			{"with acks=0 an error closes the connection", follower, produce(0, a), "closed"},
			{"also an error of a later partition", leader, produce(0, to(1, "a"), damaged), "closed"},
		} {
			c.check(row.rule, row.broker, row.request, row.want)
		}
		c.check("no refused batch is stored", leader, produce(1, a), "0: offset=0 start=0")
	}, minikafka.Config("message.max.bytes", "1000"))
}

func TestProduceResponses(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.check("each partition has its own result", leader, version(6, produce(1, to(2, "a"), to(0, "a", "b"))),
			"2: UNKNOWN_TOPIC_OR_PARTITION 0: offset=0 start=0")
		c.check("of a repeated partition the last counts", leader, produce(1, to(0, "a"), to(0, "b")), "0: offset=2 start=0")
		c.check("version 7 has zstd", leader, version(7, produce(1, c.zstd())), "0: offset=3 start=0")
		c.check("acks=0 gets no response", leader, produce(0, to(0, "a")), "no response after 2s")
		c.succeed(leader, deleteRecords("orders", 2))
		q := version(13, produce(1, to(0, "a")))
		q.Topics[0].TopicID = c.topicID("orders")
		c.check("version 13 has topic ids", leader, q, "0: offset=5 start=2")

		q = produceTo("bills", 1, to(0, "a"))
		q.Topics = slices.Concat(q.Topics, produce(1, to(0, "a")).Topics, produce(1, to(1, "a")).Topics)
		c.check("each topic has one entry", leader, q, "0: UNKNOWN_TOPIC_OR_PARTITION | 0: offset=6 start=2 1: offset=0 start=0")

		c.SetTopicConfig("orders", "message.timestamp.type", "LogAppendTime")
		want := fmt.Sprint("0: offset=7 start=2 time=", time.Now().UnixMilli())
		c.check("LogAppendTime is the broker's time", leader, produce(1, idempotent(0, 0)), want)
		time.Sleep(time.Millisecond)
		c.check("a duplicate gets the time of the original", leader, produce(1, idempotent(0, 0)), want)
		c.check("a refused batch gets no time", leader, produce(1, idempotent(0, 2)), "0: OUT_OF_ORDER_SEQUENCE_NUMBER start=2")
		c.SetTopicConfig("orders", "message.timestamp.type", "CreateTime")
		c.check("a batch of a new epoch is no duplicate", leader, produce(1, idempotent(1, 0)), "0: offset=8 start=2")
		c.check("the old epoch is fenced", leader, produce(1, idempotent(0, 1)), "0: INVALID_PRODUCER_EPOCH start=2")
	})
}

func TestAcksAllWaitsForTheFollowers(t *testing.T) {
	inCluster(t, func(c cluster) {
		x := c.begin("x", 0)
		release := c.HoldReplication("orders", 0)
		c.check("acks=1 does not wait", leader, produce(1, to(0, "a")), "0: offset=0 start=0")
		c.check("acks=all waits until its timeout", leader, produce(-1, idempotent(0, 0)), "0: REQUEST_TIMED_OUT offset=1 start=0 after 1s")
		c.check("its retry waits too", leader, produce(-1, idempotent(0, 0)), "0: REQUEST_TIMED_OUT offset=1 start=0 time=5 after 1s")
		c.check("a transaction waits too", leader, x.produce(x.to(0, 0)), "0: REQUEST_TIMED_OUT offset=2 start=0 after 1s")
		c.check("only the slow partition times out", leader, produce(-1, to(0, "a"), to(1, "a")),
			"0: REQUEST_TIMED_OUT offset=3 start=0 1: offset=0 start=0 after 1s")
		q := produce(-1, to(0, "a"))
		q.TimeoutMillis = -1
		c.check("a negative timeout does not wait", leader, q, "0: REQUEST_TIMED_OUT offset=4 start=0")
		c.check("it waits for every partition", leader, produce(-1, to(2, "a"), to(1, "a"), to(0, "a")),
			"2: UNKNOWN_TOPIC_OR_PARTITION 1: offset=1 start=0 0: offset=5 start=0 after 100ms", release)
	})
}

func TestWaitingProduceEndsWithItsLeader(t *testing.T) {
	for name, row := range map[string]struct {
		event func(c cluster)
		want  string
	}{
		"another broker leads": {func(c cluster) { c.MoveLeader("orders", 0, follower) }, "0: NOT_LEADER_OR_FOLLOWER offset=0 start=0"},
		"the topic is deleted": {func(c cluster) { c.DeleteTopic("orders") }, "0: UNKNOWN_TOPIC_OR_PARTITION offset=0 start=0"},
		"the broker crashes":   {func(c cluster) { c.Broker(leader).Crash() }, "closed"},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c cluster) {
				c.HoldReplication("orders", 0)
				c.check("the batch is not acknowledged", leader, produce(-1, to(0, "a")), row.want+" after 100ms", func() { row.event(c) })
			})
		})
	}
}

func TestProduceNeedsTheMinimumISR(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.Broker(2).Shutdown()
		c.SetTopicConfig("orders", "min.insync.replicas", "2")
		c.check("the minimum is enough", leader, produce(-1, to(0, "a")), "0: offset=0 start=0")
		c.SetTopicConfig("orders", "min.insync.replicas", "3")
		c.check("acks=all needs the minimum", leader, produce(-1, to(0, "b")), "0: NOT_ENOUGH_REPLICAS start=0")
		c.check("acks=1 does not", leader, produce(1, to(0, "c")), "0: offset=1 start=0")
		c.check("but its record is not committed", leader, fetch(from(0, 0)), "0: 0/1/1 a")
	})
}

func TestProduceWaitsForTheDisk(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		c.Broker(leader).Disk(minikafka.Disk{SlowWrites: 300 * time.Millisecond})
		q := produce(1, to(0, "b"))
		q.TimeoutMillis = 1
		c.check("the timeout does not apply to the leader's write", leader, q, "0: offset=1 start=0 after 300ms")
		c.Broker(leader).Disk(minikafka.Disk{FailWrite: 1})
		c.check("a failed write is not acknowledged", leader, q, "0: KAFKA_STORAGE_ERROR")
	})
}

func TestProduceVerifiesTransactions(t *testing.T) {
	inCluster(t, func(c cluster) {
		x, y := c.begin("x", 0), c.begin("y", 0, 1)
		nextEpoch := batchTo(1, rawclient.NewBatch("x").From(x.producer, 1, 0).InTransaction())
		const mixed = "0: INVALID_PRODUCER_ID_MAPPING message 1: INVALID_PRODUCER_ID_MAPPING message"
		c.check("a transaction needs its id", leader, produce(-1, x.to(0, 0)), "0: TRANSACTIONAL_ID_AUTHORIZATION_FAILED")
		c.check("a request has one producer", leader, x.produce(x.to(0, 0), y.to(1, 0)), mixed)
		c.check("a request has one epoch", leader, x.produce(x.to(0, 0), nextEpoch), mixed)
		c.check("a follower does not verify", follower, x.produce(x.to(1, 0)), "1: NOT_LEADER_OR_FOLLOWER")
		c.check("nor does a broker without a replica", outsider, x.produce(x.to(1, 0)), "1: NOT_LEADER_OR_FOLLOWER")
		c.check("each partition must have been added", leader, version(10, x.produce(x.to(0, 0), x.to(1, 0))),
			"0: offset=0 start=0 1: INVALID_TXN_STATE start=0 message")
		c.check("version 11 may abort instead", leader, version(11, x.produce(x.to(1, 0))), "1: TRANSACTION_ABORTABLE start=0")
		c.check("other batches are not verified", leader, x.produce(x.to(0, 1), to(1, "a")), "0: offset=1 start=0 1: offset=0 start=0")
		c.check("version 12 adds the partition", leader, version(12, x.produce(x.to(1, 0))), "1: offset=1 start=0")
		x.end(true)
		c.check("a late batch opens no transaction", leader, x.produce(x.to(0, 2)), "0: INVALID_TXN_STATE start=0 message")

		c.succeed(leader, y.produce(y.to(0, 0)))
		c.Isolate(c.Broker(leader))
		c.Broker(outsider).Crash()
		q := y.produce(y.to(0, 1), y.to(1, 0))
		q.Acks = 1
		c.check("only a first batch needs the coordinator, and may be retried", leader, q,
			"0: offset=4 start=0 1: NOT_ENOUGH_REPLICAS start=0 message")
	})
}

func TestMarkerOvertakesAVerifiedBatch(t *testing.T) {
	inCluster(t, func(c cluster) {
		x := c.begin("x", 0)
		c.Delay(c.Broker(outsider), c.Broker(leader), 200*time.Millisecond, 0)
		abort := &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: x.producer, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "orders", Partitions: []int32{0}}},
		}}}
		c.check("the batch would open a transaction that nobody ends", leader, x.produce(x.to(0, 0)),
			"0: INVALID_TXN_STATE start=0 after 200ms", func() { c.succeed(leader, abort) })
	})
}

func TestProduceWhileTheLastTransactionEnds(t *testing.T) {
	inCluster(t, func(c cluster) {
		x := c.begin("x", 1)
		release := c.HoldReplication("orders", 1)
		x.end(true)
		q := x.produce(x.to(0, 0))
		c.check("an old client is told to retry", leader, version(11, q), "0: NOT_ENOUGH_REPLICAS start=0 message")
		c.check("the broker retries for a limited time", leader, version(12, q), "0: CONCURRENT_TRANSACTIONS start=0 after 300ms")
		c.check("it appends once the transaction has ended", leader, version(12, q), "0: offset=0 start=0 after 100ms", release)
	}, minikafka.Config("add.partitions.to.txn.retry.backoff.max.ms", "300"), minikafka.Config("add.partitions.to.txn.retry.backoff.ms", "20"))
}

func TestProduceWithoutVerification(t *testing.T) {
	inCluster(t, func(c cluster) {
		x := c.begin("x", 0)
		c.succeed(leader, version(12, x.produce(x.to(1, 0))))
		x.end(true)
		c.check("version 12 still adds the partition, so it gets a marker", leader, fetch(from(1, 0)), "1: 0/2/2 x")
		c.check("older versions are not verified", leader, version(11, x.produce(x.to(1, 1))), "1: offset=2 start=0")
	}, minikafka.Config("transaction.partition.verification.enable", "false"))
}

func TestAdminClientWritesToInternalTopics(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.MoveTransactionCoordinator("x", outsider)
		c.clientID = "__admin_client"
		q := produceTo("__transaction_state", 1, keyed(rawclient.NewBatch("a")))
		c.check("its client id is exempt", outsider, q, "0: offset=0 start=0")
	})
}

func TestFirstBatchGetsItsLogAppendTime(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.check("offset 0 is stored", leader, produce(1, to(0, "a")), fmt.Sprint("0: offset=0 start=0 time=", time.Now().UnixMilli()))
	}, minikafka.Config("log.message.timestamp.type", "LogAppendTime"))
}
