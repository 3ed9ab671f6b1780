package inject

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// WriteAbortedCopy is the fault that an aborted transaction with a copy of the first record comes before the held input.
func (s *Steps) WriteAbortedCopy() error {
	p, first := s.env.Command.Input.First()
	if err := s.writeAborted(p, first); err != nil {
		return fmt.Errorf("write an aborted transaction to %v: %w", p, err)
	}
	s.fault(fmt.Sprintf("a copy of the first record was written to %v, and its transaction was aborted", p))
	return nil
}

// writeAborted asks the brokers directly, because the requests of a client would count as the program's.
func (s *Steps) writeAborted(p accident.Target, r cluster.Record) error {
	id := "minikafka-aborted-input"
	timeoutMs := int32(RejoinWithin.Milliseconds())
	coordinator, err := s.env.Cluster.TransactionCoordinator(id)
	if err != nil {
		return err
	}
	leader, err := s.env.Cluster.WaitLeaderContext(s.ctx, p.Topic, p.Partition)
	if err != nil {
		return err
	}
	begin := &kmsg.InitProducerIDRequest{Version: 1, TransactionalID: &id, TransactionTimeoutMillis: timeoutMs, ProducerID: -1, ProducerEpoch: -1}
	producer, err := ask(s, coordinator, begin, func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	if err != nil {
		return err
	}
	add := &kmsg.AddPartitionsToTxnRequest{
		Version: 1, TransactionalID: id, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: p.Topic, Partitions: []int32{p.Partition}}},
	}
	if _, err := ask(s, coordinator, add, func(r *kmsg.AddPartitionsToTxnResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }); err != nil {
		return err
	}
	record := log.Record{Timestamp: time.Now().UnixMilli(), Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, log.Header(h))
	}
	batch, err := log.BuildBatch([]log.Record{record}, log.BatchOptions{ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch, Transactional: true})
	if err != nil {
		return err
	}
	write := &kmsg.ProduceRequest{
		Version: 7, TransactionID: &id, Acks: -1, TimeoutMillis: timeoutMs,
		Topics: []kmsg.ProduceRequestTopic{{Topic: p.Topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.Partition, Records: batch}}}},
	}
	if _, err := ask(s, leader, write, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }); err != nil {
		return err
	}
	abort := &kmsg.EndTxnRequest{Version: 1, TransactionalID: id, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch}
	_, err = ask(s, coordinator, abort, func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	return err
}

// ask repeats a request while its error is retriable, as that of a coordinator is that still loads its state.
func ask[R kmsg.Response](s *Steps, broker engine.Node, q kmsg.Request, errorCode func(R) int16) (result R, err error) {
	s.Until(RejoinWithin, func() bool {
		var response kmsg.Response
		response, err = backstage.Of(s.env.Cluster).Ask(s.ctx, broker.ID(), q)
		if typed, is := response.(R); is && err == nil {
			result = typed
			err = kerr.ErrorForCode(errorCode(result))
		}
		return !kerr.IsRetriable(err)
	})
	return result, err
}
