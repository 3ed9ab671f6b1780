package volume

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	topic     = "orders"
	waitLimit = 5 * time.Minute
)

// run is one scenario at one size.
type run struct {
	shape
	hasDataDir bool

	t           *testing.T
	c           *minikafka.Cluster
	options     []minikafka.Option
	partitions  int
	producerIDs int64 // how many have been used
	costs       []cost
	excluded    cost // from the operation that is being measured
}

// check panics, because it is also called outside the test's goroutine.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func checkCode(code int16) { check(kerr.ErrorForCode(code)) }

// start starts three brokers. All partitions of the topic have the same replicas.
func (r *run) start(partitions int, replicas []int32, options ...minikafka.Option) {
	placed := []minikafka.TopicOption{minikafka.TopicConfig("min.insync.replicas", "1")}
	for p := range int32(partitions) {
		placed = append(placed, minikafka.Replicas(p, replicas...))
	}
	r.partitions = partitions
	r.options = append(options, minikafka.Brokers(3), minikafka.Topic(topic, partitions, placed...),
		minikafka.WaitTimeout(waitLimit), minikafka.LogLevel(slog.LevelError),
		minikafka.Config("log.cleaner.backoff.ms", "100"), minikafka.Config("log.segment.bytes", "1048576"))
	if r.hasDataDir {
		r.options = append(r.options, minikafka.DataDir(r.t.TempDir()), minikafka.SafeCommits())
	}
	r.c = minikafka.Start(r.t, r.options...)
}

// measureReopening closes and starts a cluster that has a data directory.
func (r *run) measureReopening(after string) {
	if !r.hasDataDir {
		return
	}
	r.measure("close after "+after, r.c.Close)
	r.measure("start after "+after, func() {
		r.c = minikafka.Start(r.t, r.options...)
		r.c.WaitHealthy()
	})
}

func (r *run) measureRestart(fault string, broker int32, stop func(*minikafka.Node)) {
	r.measure(fault+" and restart", func() {
		stop(r.c.Broker(broker))
		r.c.Broker(broker).Restart()
		r.c.WaitHealthy()
	})
}

func (r *run) measureInspection() {
	r.measure("records", func() {
		reading := cluster.Reading{Topic: topic}
		for {
			page, err := r.c.Unchecked().Read(&reading)
			check(err)
			if len(page) == 0 {
				return
			}
		}
	})
	r.measure("audit", func() { r.c.Audit() })
	r.measure("status", func() { r.c.Status() })
}

func (r *run) measureDeletion() {
	r.measure("delete half of the records", func() {
		half := []kmsg.DeleteRecordsRequestTopicPartition{{Offset: r.c.Partition(topic, 0).HighWatermark / 2}}
		q := &kmsg.DeleteRecordsRequest{
			TimeoutMillis: int32(waitLimit.Milliseconds()), Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: half}},
		}
		checkCode(ask(r.dialLeader(), q).(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode)
		r.awaitIdle()
	})
}

// compact closes the active segment, and waits for a pass of the cleaner.
func (r *run) compact() {
	for range 2 {
		r.c.Produce(topic, 0, minikafka.Record{Key: []byte("roll"), Value: make([]byte, 600_000)})
	}
	r.c.SetTopicConfig(topic, "min.cleanable.dirty.ratio", "0")
	r.c.SetTopicConfig(topic, "cleanup.policy", "compact")
	r.awaitIdle()
}

// spread shares n steps among the writers. Each calls newWriter once.
func (r *run) spread(n int, newWriter func(writer int) (step func(i int))) {
	var taken atomic.Int64
	var writers sync.WaitGroup
	for w := range min(n, r.writers) {
		step := newWriter(w)
		writers.Go(func() {
			for i := int(taken.Add(1)); i <= n; i = int(taken.Add(1)) {
				step(i - 1)
			}
		})
	}
	writers.Wait()
}

// traffic says how batches are sent. By default they have acks=all, no keys, and a producer id for each writer.
type traffic struct {
	leaderOnly    bool // acks=1, without a producer id
	ownProducerID bool // for each batch
	keys          int
}

// produce sends n batches to the partitions in turn.
func (r *run) produce(n int, how traffic) {
	firstID := r.producerIDs
	r.producerIDs += int64(n)
	r.spread(n, func(writer int) func(int) {
		conn, sequences := r.dialLeader(), make([]int32, r.partitions)
		batch := rawclient.NewBatch()
		for range r.records {
			batch.Records = append(batch.Records, rawclient.Record{Value: make([]byte, r.valueBytes)})
		}
		var encoded []byte
		return func(i int) {
			varyRecords(batch.Records, uint64(firstID)+uint64(i), how.keys)
			q := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: int32(waitLimit.Milliseconds())}
			p := i % r.partitions
			switch {
			case how.leaderOnly:
				q.Acks = 1
			case how.ownProducerID:
				batch = batch.From(firstID+int64(i), 0, 0)
			default:
				batch = batch.From(firstID+int64(writer), 0, sequences[p])
				sequences[p] += int32(r.records)
			}
			encoded = batch.Encode(encoded)
			parts := []kmsg.ProduceRequestTopicPartition{{Partition: int32(p), Records: encoded}}
			q.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: parts}}
			checkCode(ask(conn, q).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
		}
	})
}

// varyRecords gives the records values and keys that follow from the number of their batch.
func varyRecords(records []rawclient.Record, number uint64, keys int) {
	random := rand.New(rand.NewPCG(number, 0))
	for i := range records {
		records[i].Timestamp = time.Now().UnixMilli()
		binary.BigEndian.PutUint64(records[i].Value, random.Uint64())
		if keys > 0 {
			records[i].Key = fmt.Append(nil, random.IntN(keys))
		}
	}
}

// The isolation levels of a fetch.
const (
	readUncommitted int8 = iota
	readCommitted
)

// fetchAll reads the first partition.
func (r *run) fetchAll(maxBytes int32, isolation int8) {
	conn, state := r.dialLeader(), r.c.Partition(topic, 0)
	for offset := state.LogStart; offset < state.HighWatermark; {
		parts := []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, FetchOffset: offset, PartitionMaxBytes: maxBytes}}
		q := &kmsg.FetchRequest{
			Version: 11, ReplicaID: -1, SessionEpoch: -1, MaxBytes: maxBytes, IsolationLevel: isolation,
			Topics: []kmsg.FetchRequestTopic{{Topic: topic, Partitions: parts}},
		}
		p := ask(conn, q).(*kmsg.FetchResponse).Topics[0].Partitions[0]
		checkCode(p.ErrorCode)
		for b := range fetched.Batches(p.RecordBatches) {
			offset = fetched.NextOffset(&b)
		}
	}
}

func (r *run) client(options ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(r.c.Addrs()...), kgo.DisableClientMetrics())...)
	check(err)
	return cl
}

func (r *run) dialLeader() *rawclient.Conn { return r.dial(r.c.WaitLeader(topic, 0)) }

func (r *run) dial(n *minikafka.Node) *rawclient.Conn {
	conn, err := rawclient.Dial(r.t.Context(), n.Addr())
	check(err)
	conn.SetTimeout(waitLimit)
	r.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func ask(conn *rawclient.Conn, q kmsg.Request) kmsg.Response {
	response, err := conn.Request(q)
	check(err)
	return response
}
