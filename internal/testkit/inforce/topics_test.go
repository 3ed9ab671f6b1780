package inforce

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/log"
)

// huge is a limit that no probe reaches.
const huge = "999999999"

var recordProbes = []probe{
	{
		topic: "max.message.bytes", broker: "message.max.bytes", value: "1000", other: "2000",
		inForce: refuses(kerr.MessageTooLarge, batch{bytes: 1000}),
	},
	{
		topic: "max.decompressed.message.bytes", broker: "max.decompressed.message.bytes", value: "1000", other: huge,
		inForce: refuses(kerr.InvalidRecord, batch{codec: log.CodecSnappy, bytes: 2000}),
	},
	{
		topic: "segment.bytes", broker: "log.segment.bytes", value: "1048576", other: huge, with: "message.max.bytes=2000000",
		inForce: refuses(kerr.RecordListTooLarge, batch{bytes: 1 << 20}),
	},
	{
		topic: "message.timestamp.after.max.ms", broker: "log.message.timestamp.after.max.ms", value: "1000", other: "1001",
		inForce: refuses(kerr.InvalidTimestamp, batch{aheadMs: 1001}),
	},
	{
		topic: "message.timestamp.before.max.ms", broker: "log.message.timestamp.before.max.ms", value: "1000", other: "1001",
		inForce: refuses(kerr.InvalidTimestamp, batch{aheadMs: -1001}),
	},
	{
		topic: "message.timestamp.type", broker: "log.message.timestamp.type", value: "LogAppendTime", other: "CreateTime",
		inForce: func(c *cell) bool {
			offset := c.send(acksAll, batch{aheadMs: -5000}).BaseOffset
			return c.stored(offset).MaxTimestamp == time.Now().UnixMilli()
		},
	},
	{
		topic: "compression.type", broker: "compression.type", value: "snappy", other: "producer",
		inForce: func(c *cell) bool { return c.stored(c.put("a")).Codec() == log.CodecSnappy },
	},
	compressionLevel("gzip", "1", "-1"),
	compressionLevel("lz4", "17", "9"),
	compressionLevel("zstd", "1", "3"),
	{
		topic: "errors.deadletterqueue.group.enable", value: "true", options: []minikafka.Option{minikafka.Feature("share.version", 2)},
		with:    "offsets.topic.num.partitions=1 share.coordinator.state.topic.num.partitions=1 errors.deadletterqueue.topic.name.prefix=" + topic,
		inForce: takesDeadLetters,
	},
}

func refuses(err *kerr.Error, b batch) func(*cell) bool {
	return func(c *cell) bool { return c.failsWith(err, c.send(acksAll, b).ErrorCode) }
}

// compressionLevel compares the size of a text with that in a topic with the default level.
func compressionLevel(codec, level, defaultLevel string) probe {
	name := "compression." + codec + ".level"
	differs := func(c *cell) bool {
		c.CreateTopic("usual", 1, c.assignment(), minikafka.TopicConfig(name, defaultLevel))
		var text []byte
		for random := rand.New(rand.NewPCG(1, 1)); len(text) < 20_000; {
			text = fmt.Appendf(text, "word%d ", random.IntN(300))
		}
		size := func(topic string) int {
			return len(c.fetch(topic, c.Produce(topic, 0, minikafka.Record{Value: text})).RecordBatches)
		}
		return size(topic) != size("usual")
	}
	return probe{topic: name, broker: name, value: level, other: defaultLevel, with: "compression.type=" + codec, inForce: differs}
}

// takesDeadLetters makes the topic the dead-letter queue of a share group, which then rejects one of its records.
func takesDeadLetters(c *cell) bool {
	const reject = 3
	group, member := "workers", "a"
	c.CreateTopic("__consumer_offsets", 1, c.assignment())
	c.CreateTopic("__share_group_state", 1, c.assignment())
	c.alter(0, place{kmsg.ConfigResourceTypeGroupConfig, group, "errors.deadletterqueue.topic.name"}, kmsg.StringPtr(topic))
	c.alter(0, place{kmsg.ConfigResourceTypeGroupConfig, group, "share.auto.offset.reset"}, kmsg.StringPtr("earliest"))
	offset := c.put("a")
	c.ask(0, &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: group, MemberID: member, SubscribedTopicNames: []string{topic}})
	sleep(500)

	metadata := c.ask(0, &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr(topic)}}})
	q := &kmsg.ShareFetchRequest{
		Version: 1, GroupID: &group, MemberID: &member, MaxWaitMillis: 500, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 500, BatchSize: 500,
		Topics: []kmsg.ShareFetchRequestTopic{{
			TopicID: metadata.(*kmsg.MetadataResponse).Topics[0].TopicID, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}},
		}},
	}
	c.ask(0, q)
	q.ShareSessionEpoch++
	q.Topics[0].Partitions[0].AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{{
		FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{reject},
	}}
	c.succeeds(c.ask(0, q).(*kmsg.ShareFetchResponse).Topics[0].Partitions[0].AcknowledgeErrorCode)
	sleep(500)
	return slices.ContainsFunc(c.Records(topic), func(r minikafka.Record) bool { return len(r.Headers) > 0 })
}

// These are parts of probe.with.
const (
	retaining  = "log.retention.check.interval.ms=500 "
	compacting = "log.cleaner.backoff.ms=500 log.cleanup.policy=compact "
	eagerly    = "log.roll.ms=1 log.cleaner.min.cleanable.ratio=0 "
)

var cleanupProbes = []probe{
	{topic: "retention.ms", broker: "log.retention.ms", value: "3000", other: "-1", with: retaining, inForce: expiresAfter(3000)},
	{broker: "log.retention.minutes", value: "1", with: retaining, inForce: expiresAfter(60_000)},
	{broker: "log.retention.hours", value: "1", with: retaining, inForce: expiresAfter(3_600_000)},
	{broker: "log.retention.check.interval.ms", value: "500", with: "log.retention.ms=3000", inForce: expiresAfter(3000)},
	{broker: "log.initial.task.delay.ms", value: "3500", with: "log.retention.ms=3000", inForce: expiresAfter(3000)},
	{
		topic: "retention.bytes", broker: "log.retention.bytes", value: "100", other: "-1", with: retaining + "log.roll.ms=1",
		inForce: func(c *cell) bool {
			first := c.put("a", "b", "c", "d")
			awaitTasks()
			return c.state().LogStart == first+2
		},
	},
	{topic: "segment.ms", broker: "log.roll.ms", value: "1000", other: huge, with: retaining + "log.retention.bytes=1", inForce: rollsAfter(1000)},
	{
		broker: "log.roll.hours", value: "1", with: retaining + "log.retention.bytes=1 log.message.timestamp.after.max.ms=" + huge,
		inForce: rollsAfter(3_600_000),
	},
	{topic: "cleanup.policy", broker: "log.cleanup.policy", value: "compact", other: "delete", with: eagerly + "log.cleaner.backoff.ms=500", inForce: compacts},
	{broker: "log.cleaner.backoff.ms", value: "500", other: huge, with: eagerly + "log.cleanup.policy=compact", inForce: compacts},
	{broker: "log.cleaner.enable", value: "false", with: compacting + eagerly, inForce: func(c *cell) bool { return !compacts(c) }},
	{
		topic: "min.cleanable.dirty.ratio", broker: "log.cleaner.min.cleanable.ratio", value: "0.1", other: "0.6", with: compacting + "log.roll.ms=1",
		inForce: func(c *cell) bool {
			c.put(strings.Split("123456789", "")...)
			awaitTasks()
			return compacts(c)
		},
	},
	{
		topic: "min.compaction.lag.ms", broker: "log.cleaner.min.compaction.lag.ms", value: "3000", other: "0", with: compacting + eagerly,
		inForce: func(c *cell) bool {
			first := c.put("a", "a", "b")
			return c.happensBetween(2900, 4000, func() bool { return !c.has(first) })
		},
	},
	{
		topic: "max.compaction.lag.ms", broker: "log.cleaner.max.compaction.lag.ms", value: "2000", other: huge,
		with: compacting + "log.cleaner.min.cleanable.ratio=1",
		inForce: func(c *cell) bool {
			first := c.put("a", "a")
			sleep(2100)
			c.use()
			return !c.has(first)
		},
	},
	{
		topic: "delete.retention.ms", broker: "log.cleaner.delete.retention.ms", value: "3000", other: huge, with: compacting + eagerly,
		inForce: func(c *cell) bool {
			tombstone := c.Produce(topic, 0, minikafka.Record{Key: []byte("gone")})
			return c.happensBetween(0, 3000, func() bool { return compacts(c) && !c.has(tombstone) })
		},
	},
}

// expiresAfter sends a record that reaches the given age in three seconds.
func expiresAfter(ms int64) func(*cell) bool {
	return func(c *cell) bool {
		offset := c.send(acksAll, batch{aheadMs: 3000 - ms}).BaseOffset
		return c.happensBetween(2900, 3600, func() bool { return c.state().LogStart > offset })
	}
}

// rollsAfter relies on retention, which deletes a segment once it has ended.
func rollsAfter(ms int64) func(*cell) bool {
	return func(c *cell) bool {
		first := c.put("a")
		c.succeeds(c.send(acksAll, batch{aheadMs: ms + 1}).ErrorCode)
		awaitTasks()
		return !c.has(first)
	}
}

func compacts(c *cell) bool {
	first := c.put("a", "a", "b")
	awaitTasks()
	return !c.has(first)
}
