package mini_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// The brokers of a [queueStage].
const (
	offsetsBroker     = 0 // leads the topic "t", and coordinates all groups
	transactionBroker = 1 // coordinates all transactions
	spareBroker       = 2
)

const transactionState = "__transaction_state"

// slowWrite is how long a write to a slow disk takes.
const slowWrite = 200 * time.Millisecond

// queueStage is a cluster in virtual time, for tests of what happens while appends are queued.
type queueStage struct {
	*minikafka.Cluster
	t *testing.T
}

func onQueueStage(t *testing.T, f func(s queueStage), options ...minikafka.Option) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := queueStage{t: t, Cluster: minikafka.Start(t, append([]minikafka.Option{
			minikafka.Brokers(3), minikafka.InMemory(), minikafka.Topic("t", 1, minikafka.Replicas(0, 0, 1, 2)),
			minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Config("transaction.state.log.num.partitions", "1"),
			minikafka.Config("transaction.state.log.min.isr", "1"),
		}, options...)...)}
		s.MoveCoordinator("any", offsetsBroker)
		s.MoveTransactionCoordinator("any", transactionBroker)
		s.reassign("__consumer_offsets", offsetsBroker, spareBroker)
		s.reassign(transactionState, transactionBroker, spareBroker)
		s.pass(time.Second)
		f(s)
	})
}

func (s queueStage) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

// pass lets virtual time pass.
func (queueStage) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// start runs f until it waits, and returns a function that waits for its result.
func (s queueStage) start(f func() error) (result func() error) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	s.pass(5 * time.Millisecond)
	return func() error { return <-done }
}

// askOnce sends a request on a connection of its own.
func askOnce[A kmsg.Response](s queueStage, broker int32, q kmsg.Request) A {
	conn, err := s.DialContext(s.t.Context(), "tcp", s.Broker(broker).Addr())
	s.must(err)
	defer conn.Close()
	a, err := rawclient.New(conn, "stage").Request(q)
	s.must(err)
	return a.(A)
}

// reassign gives partition 0 other replicas. It does not wait for slow brokers.
func (s queueStage) reassign(topic string, replicas ...int32) {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}},
	}}
	result := s.start(func() error {
		return kerr.ErrorForCode(askOnce[*kmsg.AlterPartitionAssignmentsResponse](s, spareBroker, q).Topics[0].Partitions[0].ErrorCode)
	})
	s.t.Cleanup(func() { s.must(result()) })
}

// limitBatches sets max.message.bytes.
func (s queueStage) limitBatches(topic, bytes string) {
	a := askOnce[*kmsg.IncrementalAlterConfigsResponse](s, spareBroker, &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "max.message.bytes", Value: &bytes}},
		}},
	})
	s.must(kerr.ErrorForCode(a.Resources[0].ErrorCode))
	s.pass(time.Second)
}

func (s queueStage) wantState(id, want string) {
	s.t.Helper()
	if got := s.Transaction(id).State; got != want {
		s.t.Errorf("transaction %s is %s, want %s", id, got, want)
	}
}

// stagedProducer has a transactional id, and a group of the same name.
type stagedProducer struct {
	queueStage
	name    string
	bumping bool // KIP-890
	id      int64
	epoch   int16
}

func (s queueStage) producer(name string, bumping bool) *stagedProducer {
	p := &stagedProducer{queueStage: s, name: name, bumping: bumping}
	s.must(p.init())
	return p
}

func (p *stagedProducer) version(plain, bumping int16) int16 {
	if p.bumping {
		return bumping
	}
	return plain
}

func (p *stagedProducer) init() error {
	a := askOnce[*kmsg.InitProducerIDResponse](p.queueStage, transactionBroker,
		&kmsg.InitProducerIDRequest{Version: 1, TransactionalID: &p.name, TransactionTimeoutMillis: 600_000})
	p.id, p.epoch = a.ProducerID, a.ProducerEpoch
	return kerr.ErrorForCode(a.ErrorCode)
}

// produce writes the first record of a transaction to "t". The producer must be bumping.
func (p *stagedProducer) produce(value string) error {
	batch := rawclient.NewBatch(value).From(p.id, p.epoch, 0).InTransaction()
	a := askOnce[*kmsg.ProduceResponse](p.queueStage, p.Leader("t", 0).ID(), &kmsg.ProduceRequest{
		Version: 12, TransactionID: &p.name, Acks: -1, TimeoutMillis: 10_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Bytes()}}}},
	})
	return kerr.ErrorForCode(a.Topics[0].Partitions[0].ErrorCode)
}

func (p *stagedProducer) end(commit bool) error {
	a := askOnce[*kmsg.EndTxnResponse](p.queueStage, transactionBroker,
		&kmsg.EndTxnRequest{Version: p.version(3, 5), TransactionalID: p.name, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit})
	if p.bumping && a.ErrorCode == 0 {
		p.id, p.epoch = a.ProducerID, a.ProducerEpoch
	}
	return kerr.ErrorForCode(a.ErrorCode)
}

// sendOffset commits an offset of "t" in the transaction, which it begins if needed.
func (p *stagedProducer) sendOffset(offset int64) error {
	if !p.bumping {
		p.must(p.addOffsets())
	}
	return p.sendOffsetOnly(offset)
}

func (p *stagedProducer) addOffsets() error {
	q := &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: p.name, Group: p.name, ProducerID: p.id, ProducerEpoch: p.epoch}
	return kerr.ErrorForCode(askOnce[*kmsg.AddOffsetsToTxnResponse](p.queueStage, transactionBroker, q).ErrorCode)
}

// sendOffsetOnly sends TxnOffsetCommit.
func (p *stagedProducer) sendOffsetOnly(offset int64) error {
	a := askOnce[*kmsg.TxnOffsetCommitResponse](p.queueStage, offsetsBroker, &kmsg.TxnOffsetCommitRequest{
		Version: p.version(3, 5), TransactionalID: p.name, Group: p.name, ProducerID: p.id, ProducerEpoch: p.epoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	})
	return kerr.ErrorForCode(a.Topics[0].Partitions[0].ErrorCode)
}

// commitOffset commits an offset of "t" outside of transactions.
func (s queueStage) commitOffset(group string, offset int64) error {
	a := askOnce[*kmsg.OffsetCommitResponse](s, offsetsBroker, &kmsg.OffsetCommitRequest{
		Version: 5, Group: group, Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}},
	})
	return kerr.ErrorForCode(a.Topics[0].Partitions[0].ErrorCode)
}

// wantOffset checks the stable offset of a group.
func (s queueStage) wantOffset(group string, want int64) {
	s.t.Helper()
	got := askOnce[*kmsg.OffsetFetchResponse](s, offsetsBroker, &kmsg.OffsetFetchRequest{
		Version: 7, Group: group, RequireStable: true, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "t", Partitions: []int32{0}}},
	}).Topics[0].Partitions[0]
	if got.ErrorCode != 0 || got.Offset != want {
		s.t.Errorf("group %s has offset %d, %v; want %d", group, got.Offset, kerr.ErrorForCode(got.ErrorCode), want)
	}
}

// holdOffsets makes the coordinator of groups queue its batches for a while.
func (s queueStage) holdOffsets() (result func() error) {
	s.Broker(offsetsBroker).Disk(minikafka.Disk{SlowWrites: slowWrite})
	return s.start(func() error { return s.commitOffset("holding", 1) })
}

// forEachVersion runs a test with producers that keep their epoch, and with those that bump it.
func forEachVersion(t *testing.T, f func(s queueStage, bumping bool)) {
	t.Helper()
	t.Parallel()
	for name, bumping := range map[string]bool{"plain": false, "bumping": true} {
		t.Run(name, func(t *testing.T) { onQueueStage(t, func(s queueStage) { f(s, bumping) }) })
	}
}
