package engine

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// transactionTimeoutMs limits a transaction and a write. A transaction may stay open during a failover.
const transactionTimeoutMs = 5 * 60 * 1000

// TxnWriter is a transactional producer for one topic. It is not safe for concurrent use.
type TxnWriter struct {
	ctx       context.Context
	cluster   cluster.Cluster
	id, topic string

	producerID int64
	epoch      int16
	sequences  map[int32]int32 // the next one of each partition
}

// NewTxnWriter returns a writer with a transactional id. Its methods fail when ctx has ended.
func NewTxnWriter(ctx context.Context, c cluster.Cluster, transactionalID, topic string) (*TxnWriter, error) {
	w := &TxnWriter{ctx: ctx, cluster: c, id: transactionalID, topic: topic, sequences: map[int32]int32{}}
	q := &kmsg.InitProducerIDRequest{Version: 1, TransactionalID: &w.id, TransactionTimeoutMillis: transactionTimeoutMs, ProducerID: -1, ProducerEpoch: -1}
	resp, err := Ask[*kmsg.InitProducerIDResponse](ctx, c, w.coordinator, q)
	if err != nil {
		return nil, err
	}
	w.producerID, w.epoch = resp.ProducerID, resp.ProducerEpoch
	return w, nil
}

// Write adds a record to the open transaction, or begins one with it.
func (w *TxnWriter) Write(partition int32, r cluster.Record) error {
	add := &kmsg.AddPartitionsToTxnRequest{
		Version: 1, TransactionalID: w.id, ProducerID: w.producerID, ProducerEpoch: w.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: w.topic, Partitions: []int32{partition}}},
	}
	if _, err := Ask[*kmsg.AddPartitionsToTxnResponse](w.ctx, w.cluster, w.coordinator, add); err != nil {
		return err
	}
	record := log.Record{Timestamp: time.Now().UnixMilli(), Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, log.Header(h))
	}
	options := log.BatchOptions{ProducerID: w.producerID, ProducerEpoch: w.epoch, BaseSequence: w.sequences[partition], Transactional: true}
	batch, err := log.BuildBatch([]log.Record{record}, options)
	if err != nil {
		return err
	}
	w.sequences[partition]++
	write := &kmsg.ProduceRequest{
		Version: 7, TransactionID: &w.id, Acks: -1, TimeoutMillis: transactionTimeoutMs,
		Topics: []kmsg.ProduceRequestTopic{{Topic: w.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: batch}}}},
	}
	leader := func() (cluster.Node, error) { return w.cluster.WaitLeaderContext(w.ctx, w.topic, partition) }
	_, err = Ask[*kmsg.ProduceResponse](w.ctx, w.cluster, leader, write) // The sequence number prevents a second copy.
	return err
}

// Commit commits the open transaction.
func (w *TxnWriter) Commit() error { return w.end(true) }

// Abort aborts the open transaction.
func (w *TxnWriter) Abort() error { return w.end(false) }

func (w *TxnWriter) end(commit bool) error {
	q := &kmsg.EndTxnRequest{Version: 1, TransactionalID: w.id, ProducerID: w.producerID, ProducerEpoch: w.epoch, Commit: commit}
	_, err := Ask[*kmsg.EndTxnResponse](w.ctx, w.cluster, w.coordinator, q)
	return err
}

func (w *TxnWriter) coordinator() (cluster.Node, error) {
	return w.cluster.TransactionCoordinator(w.id)
}
