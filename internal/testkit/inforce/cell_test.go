package inforce

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/log"
)

const (
	topic   = "orders"
	acksAll = -1
)

// A cell is the cluster for one probe and one way, with a client that never retries.
type cell struct {
	*minikafka.Cluster
	t     *testing.T
	probe probe
	conns map[int32]*rawclient.Conn

	// A way may set these fields before it calls start.
	kafkaTimings bool
	dataDir      string
	topicOptions []minikafka.TopicOption
}

func (c *cell) assignment() minikafka.TopicOption {
	return minikafka.Replicas(0, []int32{0, 1, 2}[:max(c.probe.replicas, 1)]...)
}

func (c *cell) start(more ...minikafka.Option) {
	options := []minikafka.Option{
		minikafka.Brokers(max(c.probe.replicas, 1)),
		minikafka.DataDir(c.dataDir),
		minikafka.Topic(topic, 1, append(c.topicOptions, c.assignment())...),
		minikafka.Logger(slog.New(slog.DiscardHandler)),
	}
	if c.kafkaTimings {
		options = append(options, minikafka.KafkaTimings())
	}
	for config := range strings.FieldsSeq(c.probe.with) {
		name, value, _ := strings.Cut(config, "=")
		options = append(options, minikafka.Config(name, value))
	}
	c.Cluster = minikafka.Start(c.t, slices.Concat(options, c.probe.options, more)...)
	c.conns = map[int32]*rawclient.Conn{}
}

func (c *cell) reopen(more ...minikafka.Option) {
	c.Close()
	c.start(more...)
	c.leadAgain()
}

// leadAgain makes broker 0 the leader after its restart.
func (c *cell) leadAgain() {
	delete(c.conns, 0)
	c.WaitHealthy()
	if c.state().Leader != 0 {
		c.Elect(topic, 0, false)
	}
}

// shutDown returns when the other brokers know that one has shut down.
func (c *cell) shutDown(broker int32) {
	c.Broker(broker).Shutdown()
	sleep(1)
}

// sleep lets virtual time pass, and waits until the cluster has done what is due.
func sleep(ms int) {
	time.Sleep(time.Duration(ms) * time.Millisecond)
	synctest.Wait()
}

// awaitTasks waits for two passes of the periodic tasks, which the probes run every 500 ms.
func awaitTasks() { sleep(1100) }

// use lets an append and the periodic tasks work with the current configs.
func (c *cell) use() {
	c.put("first")
	awaitTasks()
}

// rest waits until idle partitions rest, and crashed brokers are fenced.
func (c *cell) rest() {
	if c.kafkaTimings {
		sleep(16_000)
	} else {
		sleep(2000)
	}
}

// happensBetween reports whether something has not happened at the first time, and has at the second.
func (c *cell) happensBetween(fromMs, toMs int, happened func() bool) bool {
	sleep(fromMs)
	if happened() {
		c.t.Logf("it has already happened after %d ms", fromMs)
		return false
	}
	sleep(toMs - fromMs)
	return happened()
}

func (c *cell) state() minikafka.PartitionState { return c.Partition(topic, 0) }

// put writes a batch for each key, 2 ms apart, and returns the first offset.
func (c *cell) put(keys ...string) (first int64) {
	for i, key := range keys {
		sleep(2)
		first = c.Produce(topic, 0, minikafka.Record{Key: []byte(key), Value: []byte("v")}) - int64(i)
	}
	return first
}

func (c *cell) has(offset int64) bool {
	return slices.ContainsFunc(c.Broker(0).Records(topic, 0), func(r minikafka.Record) bool { return r.Offset == offset })
}

func (c *cell) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cell) succeeds(code int16) {
	c.t.Helper()
	c.must(kerr.ErrorForCode(code))
}

// failsWith reports whether the code is that of an error. Any other error ends the test.
func (c *cell) failsWith(err *kerr.Error, code int16) bool {
	c.t.Helper()
	if code != err.Code {
		c.succeeds(code)
	}
	return code == err.Code
}

func (c *cell) ask(broker int32, q kmsg.Request) kmsg.Response {
	c.t.Helper()
	if c.conns[broker] == nil {
		conn, err := c.Dial("tcp", c.Broker(broker).Addr())
		c.must(err)
		c.t.Cleanup(func() { conn.Close() })
		c.conns[broker] = rawclient.New(conn, "probe")
	}
	response, err := c.conns[broker].Request(q)
	c.must(err)
	return response
}

// alter sets a config through a broker, or deletes it if the value is nil.
func (c *cell) alter(via int32, at place, value *string) {
	c.t.Helper()
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: at.config, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	q := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: at.kind, ResourceName: at.resource, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change},
	}}}
	c.succeeds(c.ask(via, q).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}

// A batch describes a batch of one record.
type batch struct {
	codec   log.Codec
	bytes   int
	aheadMs int64 // of the current time
}

func (c *cell) send(acks int16, b batch) kmsg.ProduceResponseTopicPartition {
	record := log.Record{Timestamp: time.Now().UnixMilli() + b.aheadMs, Key: []byte("key"), Value: make([]byte, b.bytes)}
	raw, err := log.BuildBatch([]log.Record{record}, log.BatchOptions{Codec: b.codec, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
	c.must(err)
	q := &kmsg.ProduceRequest{Version: 9, Acks: acks, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: raw}},
	}}}
	return c.ask(0, q).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
}

// fetch reads as a consumer in the rack "near".
func (c *cell) fetch(topic string, offset int64) kmsg.FetchResponseTopicPartition {
	q := &kmsg.FetchRequest{Version: 11, ReplicaID: -1, MaxBytes: 1 << 20, Rack: "near", Topics: []kmsg.FetchRequestTopic{{
		Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, FetchOffset: offset, PartitionMaxBytes: 1 << 20}},
	}}}
	return c.ask(0, q).(*kmsg.FetchResponse).Topics[0].Partitions[0]
}

func (c *cell) stored(offset int64) *log.Batch {
	b, _, err := log.ParseBatch(c.fetch(topic, offset).RecordBatches)
	c.must(err)
	return &b
}
