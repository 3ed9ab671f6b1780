package mini_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/log"
)

// configCase says what the values of a topic config do. The value "default" leaves the config out. An empty value, 0 and -1
// must be refused unless they are listed.
type configCase struct {
	with    []string // other configs, as name=value, without which it has no effect
	brokers int      // 1 if 0
	probe   func(configured) string
	effects map[string]string
}

var (
	compacted = []string{"cleanup.policy=compact", "segment.ms=60000"}

	configCases = map[string]configCase{
		"cleanup.policy": {with: []string{"segment.ms=60000", "retention.ms=9000000"}, probe: configured.cleaned, effects: map[string]string{
			"default": "old new gone later", "compact": "ancient new gone later", "compact,delete": "new gone later", "": "ancient old new gone later",
		}},
		"delete.retention.ms": {with: compacted, probe: configured.cleanedTwice, effects: map[string]string{
			"default": "ancient new gone later last", "0": "ancient new later last",
		}},
		"max.compaction.lag.ms": {with: compacted[:1], probe: configured.cleaned, effects: map[string]string{
			"default": "ancient old new gone later", "60000": "ancient new gone later",
		}},
		"min.compaction.lag.ms": {with: compacted, probe: configured.cleaned, effects: map[string]string{
			"0": "ancient new gone later", "7200000": "ancient old new gone later",
		}},
		"min.cleanable.dirty.ratio": {with: compacted, probe: configured.cleaned, effects: map[string]string{
			"0": "ancient new gone later", "1": "ancient old new gone later",
		}},
		"segment.ms": {with: compacted[:1], probe: configured.cleaned, effects: map[string]string{
			"default": "ancient old new gone later", "1": "ancient new gone later",
		}},
		"retention.ms":    {probe: configured.cleaned, effects: map[string]string{"-1": "ancient old new gone later", "0": ""}},
		"retention.bytes": {probe: configured.cleaned, effects: map[string]string{"-1": "ancient old new gone later", "0": ""}},

		"segment.bytes":                   {with: []string{"max.message.bytes=2000000"}, probe: withRecord(1<<20, 0), effects: map[string]string{"default": "", "1048576": "RECORD_LIST_TOO_LARGE"}},
		"max.message.bytes":               {probe: withRecord(100, 0), effects: map[string]string{"200": "", "100": "MESSAGE_TOO_LARGE", "0": "MESSAGE_TOO_LARGE"}},
		"max.decompressed.message.bytes":  {probe: configured.sendCompressed, effects: map[string]string{"default": "", "1": "INVALID_RECORD"}},
		"message.timestamp.after.max.ms":  {probe: withRecord(1, time.Second), effects: map[string]string{"default": "", "1000": "", "0": "INVALID_TIMESTAMP"}},
		"message.timestamp.before.max.ms": {probe: withRecord(1, -time.Second), effects: map[string]string{"default": "", "1000": "", "0": "INVALID_TIMESTAMP"}},
		"message.timestamp.type":          {probe: configured.age, effects: map[string]string{"CreateTime": "1h0m0s", "LogAppendTime": "0s"}},

		"compression.type": {probe: configured.size, effects: map[string]string{
			"producer": "the same", "uncompressed": "the same", "gzip": "another", "snappy": "another", "lz4": "another", "zstd": "another",
		}},
		"compression.gzip.level": {with: []string{"compression.type=gzip"}, probe: configured.size, effects: map[string]string{"-1": "the same", "1": "another"}},
		"compression.lz4.level":  {with: []string{"compression.type=lz4"}, probe: configured.size, effects: map[string]string{"9": "the same", "17": "another"}},
		"compression.zstd.level": {with: []string{"compression.type=zstd"}, probe: configured.size, effects: map[string]string{
			"3": "the same", "0": "the same", "-1": "another", "22": "another",
		}},

		"flush.messages":                 {probe: configured.powerCut, effects: map[string]string{"default": "", "1": "a"}},
		"flush.ms":                       {probe: configured.powerCut, effects: map[string]string{"default": "", "100": "a", "0": "a"}},
		"min.insync.replicas":            {brokers: 2, probe: configured.sendAlone, effects: map[string]string{"1": "", "2": "NOT_ENOUGH_REPLICAS"}},
		"unclean.leader.election.enable": {brokers: 2, with: []string{"min.insync.replicas=1"}, probe: configured.lastLeader, effects: map[string]string{"false": "-1", "true": "1"}},

		"leader.replication.throttled.replicas":   {brokers: 2, probe: configured.catchUp, effects: map[string]string{"": "fast", "0:1": "fast", "0:0": "slow", "*": "slow"}},
		"follower.replication.throttled.replicas": {brokers: 2, probe: configured.catchUp, effects: map[string]string{"": "fast", "0:0": "fast", "0:1": "slow", "*": "slow"}},
		"errors.deadletterqueue.group.enable":     {probe: configured.deadLetters, effects: map[string]string{"default": "0", "true": "1"}},
	}
)

// TestTopicConfigs gives each topic config that has an effect its values, when the topic is created and later.
func TestTopicConfigs(t *testing.T) {
	t.Parallel()
	for _, config := range configs.All(configs.Topic) {
		if !config.Effect {
			continue
		}
		name := config.Name
		test, ok := configCases[name]
		if !ok {
			t.Errorf("%s has no case", name)
		}
		effects := map[string]string{"": refusedValue, "0": refusedValue, "-1": refusedValue}
		maps.Copy(effects, test.effects)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
				for value, want := range effects {
					for _, later := range []bool{false, true} {
						if got := test.try(audited{c, t}, name, value, later); got != want {
							t.Errorf("with %q (set later: %t): got %q, want %q", value, later, got, want)
						}
					}
				}
			}, minikafka.Brokers(max(test.brokers, 1)), minikafka.Config("replica.fetch.max.bytes", "10000"),
				minikafka.Config("log.retention.check.interval.ms", "100"), minikafka.Config("log.cleaner.backoff.ms", "100"),
				minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Config("share.coordinator.state.topic.num.partitions", "1"),
				func(o *minikafka.Options) { o.Features = map[string]int16{"share.version": 2} })
		})
	}
}

const refusedValue = "INVALID_CONFIG"

// try probes a new topic that has a value.
func (test configCase) try(c audited, name, value string, later bool) string {
	topic := configured{audited: c, test: test, name: fmt.Sprintf("dlq.%x.%t", value, later)}
	set := test.with
	if value != "default" && !later {
		set = append([]string{name + "=" + value}, set...)
	}
	if refusal := topic.create(set); refusal != "" {
		return refusal
	}
	if value != "default" && later {
		if refusal := topic.alter(kmsg.ConfigResourceTypeTopic, topic.name, name, value); refusal != "" {
			return refusal
		}
	}
	return test.probe(topic)
}

// configured is a topic with one partition, which broker 0 leads. Methods that ask return the name of the error, or "".
type configured struct {
	audited
	test configCase
	name string
	asks int32 // the broker that gets its requests
}

func (c configured) ask(q kmsg.Request) kmsg.Response {
	answer, err := dialWire(c.t, c.Cluster, c.Broker(c.asks)).Request(q)
	c.must(nil, err)
	return answer
}

func errorOf(code int16) string {
	if code == 0 {
		return ""
	}
	return kerr.TypedErrorForCode(code).Message
}

func (c configured) create(set []string) string {
	topic := kmsg.CreateTopicsRequestTopic{Topic: c.name, NumPartitions: -1, ReplicationFactor: -1}
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{0, 1}[:max(c.test.brokers, 1)]}}
	for _, config := range set {
		name, value, _ := strings.Cut(config, "=")
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	q := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
	return errorOf(c.ask(q).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
}

func (c configured) alter(kind kmsg.ConfigResourceType, resource, name, value string) string {
	q := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: resource, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}}
	return errorOf(c.ask(q).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}

func (c configured) send(batch []byte) string {
	q := orderOf(-1, "")
	q.Topics[0].Topic, q.Topics[0].Partitions[0].Records = c.name, batch
	return errorOf(c.ask(q).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
}

// withRecord probes with a record of a size, whose timestamp is ahead of the time.
func withRecord(bytes int, ahead time.Duration) func(configured) string {
	return func(c configured) string {
		return c.send(rawclient.NewBatch(strings.Repeat("x", bytes)).At(time.Now().Add(ahead).UnixMilli()).Bytes())
	}
}

func (c configured) sendCompressed() string {
	batch, err := log.BuildBatch([]log.Record{{Value: []byte("a book"), Timestamp: time.Now().UnixMilli()}},
		log.BatchOptions{Codec: log.CodecGzip, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
	c.must(nil, err)
	return c.send(batch)
}

func (c configured) sendAlone() string {
	c.Broker(1).Shutdown()
	defer c.restart(1)
	c.WaitISR(c.name, 0, 0) // or the leader may store the record before it hears of the shutdown
	return withRecord(1, 0)(c)
}

func (c configured) restart(broker int32) {
	c.Broker(broker).Restart()
	c.WaitHealthy()
}

func (c configured) put(age time.Duration, key string, value []byte) {
	c.Produce(c.name, 0, minikafka.Record{Key: []byte(key), Value: value, Timestamp: time.Now().Add(-age)})
}

// left returns the values after the broker has had time to clean up. A tombstone is "gone".
func (c configured) left() string {
	time.Sleep(time.Second)
	var all []string
	for _, r := range c.Records(c.name) {
		all = append(all, cmp.Or(string(r.Value), "gone"))
	}
	return strings.Join(all, " ")
}

func (c configured) cleaned() string {
	c.put(3*time.Hour, "a", []byte("ancient"))
	c.put(time.Hour, "k", []byte("old"))
	c.put(time.Hour, "k", []byte("new"))
	c.put(time.Hour, "g", nil)
	c.put(time.Minute+time.Second, "l", []byte("later"))
	return c.left()
}

// cleanedTwice makes the log dirty again: tombstones are removed by a later pass than the one that finds them.
func (c configured) cleanedTwice() string {
	c.cleaned()
	c.put(time.Minute+time.Second, "l", []byte(strings.Repeat("x", 1000)))
	c.put(time.Minute+time.Second, "l", []byte("later"))
	c.put(0, "z", []byte("last"))
	return c.left()
}

func (c configured) age() string {
	c.put(time.Hour, "k", nil)
	return time.Since(c.Records(c.name)[0].Timestamp).Round(time.Minute).String()
}

// size compares a stored batch with one in a topic without the config.
func (c configured) size() string {
	var text strings.Builder
	for random := rand.New(rand.NewPCG(1, 1)); text.Len() < 50_000; {
		fmt.Fprintf(&text, "order %d of customer %d, ", random.IntN(1000), random.IntN(30))
	}
	stored := func(c configured) int {
		c.send(rawclient.NewBatch(text.String()).Bytes())
		p := kmsg.NewFetchRequestTopicPartition()
		p.PartitionMaxBytes = 1 << 20
		q := &kmsg.FetchRequest{Version: 11, ReplicaID: -1, MaxBytes: 1 << 20, SessionEpoch: -1}
		q.Topics = []kmsg.FetchRequestTopic{{Topic: c.name, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		return len(c.ask(q).(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches)
	}
	plain := c
	plain.name += "-plain"
	plain.create(c.test.with)
	if stored(c) == stored(plain) {
		return "the same"
	}
	return "another"
}

func (c configured) powerCut() string {
	defer c.DeleteTopic(c.name) // Its config syncs the whole file.
	c.put(0, "k", []byte("a"))
	time.Sleep(time.Second)
	c.Broker(0).PowerOff()
	c.restart(0)
	return c.left()
}

// lastLeader returns who leads when only a replica is running that lacks a record.
func (c configured) lastLeader() string {
	c.Broker(1).Shutdown()
	c.put(0, "k", nil)
	c.Broker(0).Crash()
	c.Broker(1).Restart()
	defer c.restart(0)
	time.Sleep(5 * time.Second)
	return fmt.Sprint(c.Partition(c.name, 0).Leader)
}

// catchUp says whether broker 1 copies 300 kB at once, or at the throttled rate.
func (c configured) catchUp() string {
	for broker, side := range []string{"leader", "follower"} {
		c.asks = int32(broker)
		c.alter(kmsg.ConfigResourceTypeBroker, fmt.Sprint(broker), side+".replication.throttled.rate", "50000")
	}
	c.Broker(1).Shutdown()
	for range 30 {
		c.put(0, "k", make([]byte, 10_000))
	}
	began := time.Now()
	c.restart(1)
	if time.Since(began) > 3*time.Second {
		return "slow"
	}
	return "fast"
}

// deadLetters makes the topic the dead-letter queue of a share group, and counts its records after a rejection.
func (c configured) deadLetters() string {
	const reject = 3
	fromTheBeginning(c.t, c.Cluster)
	c.alter(kmsg.ConfigResourceTypeGroupConfig, shareGroup, "errors.deadletterqueue.topic.name", c.name)
	offset := c.Produce("orders", 0, minikafka.Values("a")...)
	member := newSharer(c.t, c.Cluster, c.name)
	c.must(member.tryFetch(1000))
	c.must(nil, member.ack(offset, offset, reject))
	member.beat(-1)
	return fmt.Sprint(len(c.Records(c.name)))
}
