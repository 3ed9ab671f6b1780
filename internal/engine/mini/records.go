package mini

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/cluster"
)

// Produce writes records as one batch with acks=all, without a client, and returns
// the offset of the first. It waits for a leader, and fails when the records were
// not acknowledged, and at once when the topic does not exist.
func (c *Cluster) Produce(topic string, partition int32, records ...cluster.Record) (int64, error) {
	if err := c.missing(topic, partition); err != nil {
		return -1, err
	}
	ctx, cancel := c.deadline()
	defer cancel()
	for {
		n, err := c.WaitLeader(topic, partition)
		if err != nil {
			return -1, err
		}
		base, err := n.produce(ctx, topic, partition, acksAll, records)
		// A leader that was replaced in between has written nothing.
		if base >= 0 || !errors.Is(err, kerr.NotLeaderForPartition) {
			return base, err
		}
	}
}

// Produce writes records as one batch with acks=1 on this broker, whichever broker
// the controller has appointed since: the way to reach a leader that was cut off
// and does not know yet that it was replaced. It returns the offset of the first.
// Where Kafka has an error code, the error wraps that of franz-go's kerr.
func (n *Node) Produce(topic string, partition int32, records ...cluster.Record) (int64, error) {
	ctx, cancel := n.cluster.deadline()
	defer cancel()
	return n.produce(ctx, topic, partition, acksLeader, records)
}

// What a producer waits for.
const (
	acksLeader = 1
	acksAll    = -1
)

// produce appends records as one batch. Its offset is -1 if it was not stored.
func (n *Node) produce(ctx context.Context, topic string, partition int32, acks int16, records []cluster.Record) (int64, error) {
	life, err := n.needBroker()
	switch {
	case err != nil:
		return -1, err
	case n.isPaused():
		return -1, fmt.Errorf("%w: %v: Resume it", cluster.ErrPaused, n)
	case len(records) == 0:
		return -1, fmt.Errorf("%w: Produce: no records", cluster.ErrArgument)
	}
	batch, err := Encode(records)
	if err != nil {
		return -1, fmt.Errorf("minikafka: produce to %s/%d: %w", topic, partition, err)
	}
	base, err := life.Produce(ctx, topic, partition, acks, batch)
	if err != nil {
		return base, fmt.Errorf("minikafka: produce to %s/%d on %v: %w", topic, partition, n, err)
	}
	return base, nil
}

// Records returns what a consumer with isolation.level=read_committed can read now:
// the records of all partitions of a topic, one partition after the other, or of
// those that are named. For the records of open and aborted transactions, and those
// that are not replicated yet, see [Node.Records]. Records waits for leaders, for the
// markers of transactions that have just ended, and for records with acks=0 and for replication
// unless a fault holds them back. It fails at once when the topic is unknown.
func (c *Cluster) Records(topic string, partitions ...int32) ([]cluster.Record, error) {
	r := cluster.Reading{Topic: topic, Partitions: partitions}
	return engine.ReadAll(func() ([]cluster.Record, error) { return c.Read(&r) })
}

// Records returns all records in this broker's replica of a partition up to its log
// end, including those of open and aborted transactions, and those that are not
// replicated yet and may be lost.
func (n *Node) Records(topic string, partition int32) ([]cluster.Record, error) {
	n.cluster.finishReplication(election.PartitionRef{Topic: topic, Partition: partition})
	r, err := n.needReplica(topic, partition)
	if err != nil {
		return nil, err
	}
	state := r.State()
	var all []cluster.Record
	err = readBatches(r, state.LogStartOffset, state.LogEndOffset, nil, func(b *log.Batch) error {
		records, err := Decode(b, partition, state.LogStartOffset)
		all = append(all, records...)
		return err
	})
	return all, err
}

func (n *Node) needReplica(topic string, partition int32) (*replication.Replica, error) {
	if _, err := n.needBroker(); err != nil {
		return nil, err
	}
	id, err := n.cluster.partitionID(topic, partition)
	if err != nil {
		return nil, err
	}
	if r := n.replica(id); r != nil {
		return r, nil
	}
	return nil, fmt.Errorf("%w: %s/%d on %v", cluster.ErrUnknownTopic, topic, partition, n)
}

// readBatches calls fn for the batches between two offsets, except for markers and the given aborted transactions.
func readBatches(r *replication.Replica, from, limit int64, txns []log.AbortedTxn, fn func(*log.Batch) error) error {
	aborted := fetched.IndexAborted(txns)
	return scan(r, from, limit, func(b *log.Batch) error {
		if b.Control() || aborted.Has(b) {
			return nil
		}
		return fn(b)
	})
}

// scan calls fn for all batches, also those of aborted transactions and their markers.
func scan(r *replication.Replica, from, limit int64, fn func(*log.Batch) error) error {
	for b, err := range r.Log().Batches(from, limit) {
		if err == nil {
			err = fn(b)
		}
		if err != nil {
			return fmt.Errorf("minikafka: read %s/%d: %w", r.Topic(), r.ID().Partition, err)
		}
	}
	return nil
}

// Encode makes one batch of records, without a producer id.
func Encode(records []cluster.Record) ([]byte, error) {
	out := make([]log.Record, len(records))
	now := time.Now()
	for i, r := range records {
		if r.Timestamp.IsZero() {
			r.Timestamp = now
		}
		out[i] = log.Record{Offset: int64(i), Timestamp: r.Timestamp.UnixMilli(), Key: r.Key, Value: r.Value}
		out[i].Headers = lists.Map(r.Headers, func(h cluster.Header) log.Header { return log.Header(h) })
	}
	return log.BuildBatch(out, log.BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
}

// Decode returns the records of a batch from an offset on. Those below the log start may share a
// batch with it, and are gone for a consumer.
func Decode(b *log.Batch, partition int32, from int64) ([]cluster.Record, error) {
	records, err := engine.Decode(b, from)
	return publicRecords(engine.Page{Partition: partition, Records: records}), err
}

func publicRecords(page engine.Page) []cluster.Record {
	records := slices.Grow([]cluster.Record(nil), len(page.Records))
	for _, r := range page.Records {
		records = append(records, cluster.Record{
			Partition: page.Partition,
			Offset:    r.Offset,
			Timestamp: time.UnixMilli(r.Timestamp),
			Key:       r.Key,
			Value:     r.Value,
			Headers:   lists.Map(r.Headers, func(h log.Header) cluster.Header { return cluster.Header(h) }),
		})
	}
	return records
}
