package promises

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// found begins the lines in which TestWorkload prints broken promises.
const found = "broken promise: "

// TestWorkload passes, and finds nothing, unless the brokers have a bug.
func TestWorkload(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w workload
		t.Cleanup(func() { // after the last audit
			if w.Cluster == nil {
				return
			}
			for _, f := range w.Audit().Findings {
				if f.Kind == audit.BrokenPromise {
					t.Error(found + f.Cause)
				} else {
					t.Errorf("the audit found without a reason: %+v", f)
				}
			}
		})
		w.T, w.Cluster = t, minikafka.Start(t,
			minikafka.Brokers(3), minikafka.Config("min.insync.replicas", "2"),
			minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Config("transaction.state.log.num.partitions", "1"),
			minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)),
			minikafka.Topic("payments", 2, minikafka.Replicas(0, 0, 1, 2), minikafka.Replicas(1, 1, 2, 0)),
		)
		var cancel context.CancelFunc
		w.ctx, cancel = context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		w.producer = w.client("shop", kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0))
		for _, scene := range []func(){
			w.lostAnswer, w.leaderWithoutFollowers, w.replacedLeader, w.followerOutOfSync, w.tooFewReplicas, w.severalProducers,
			w.transactions, w.offsets, w.deletedRecords, w.allStop,
		} {
			scene()
			w.repair()
		}
	})
}

// workload is what clients do while brokers fail. Each of its scenes gives some bugs the chance to show.
type workload struct {
	*testing.T
	*minikafka.Cluster

	ctx      context.Context
	producer *kgo.Client // to orders, idempotent and with acks=all
	produced int
}

func (w *workload) client(id string, opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append([]kgo.Opt{
		kgo.ClientID(id), kgo.SeedBrokers(w.Addrs()...), kgo.Dialer(w.DialContext), kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond }),
	}, opts...)...)
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(cl.Close)
	return cl
}

// produce sends n records, each in a batch of its own.
func (w *workload) produce(n int) {
	w.Helper()
	for range n {
		w.sent(w.send())
	}
}

// send sends a record, and does not wait.
func (w *workload) send() <-chan error {
	done := make(chan error, 1)
	w.produced++
	w.producer.Produce(w.ctx, kgo.StringRecord(fmt.Sprintf("order %d", w.produced)), func(_ *kgo.Record, err error) { done <- err })
	return done
}

func (w *workload) sent(done <-chan error) {
	w.Helper()
	select {
	case err := <-done:
		w.check(err)
	case <-time.After(10 * time.Second):
		w.Fatal("a request is not finished after 10 s")
	}
}

func (w *workload) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// settle gives the brokers time for what they do by themselves.
func (w *workload) settle() { time.Sleep(100 * time.Millisecond) }

// repair restarts all brokers, and makes the first replicas leaders again.
func (w *workload) repair() {
	w.Heal()
	for _, b := range w.Brokers() {
		if b.State() != "running" {
			b.Restart()
		}
	}
	w.WaitHealthy()
	if w.Leader("orders", 0).ID() != 0 {
		w.Elect("orders", 0, false)
	}
	w.produce(2)
}

// lostAnswer is a leader that crashes before it answers. The next one has to recognise the record.
func (w *workload) lostAnswer() {
	w.produce(3)
	late := w.Fault(faults.Fault{APIs: []string{"Produce"}, DelayAnswer: faults.UntilRemoved})
	done := w.send()
	late.Wait(1)
	w.settle()
	w.Leader("orders", 0).Crash()
	w.sent(done)
}

// leaderWithoutFollowers is a leader that crashes with a record that no follower has.
func (w *workload) leaderWithoutFollowers() {
	release := w.HoldReplication("orders", 0)
	done := w.send()
	w.settle()
	reader := w.client("watcher", kgo.ConsumeTopics("orders"))
	wait, cancel := context.WithTimeout(w.ctx, 100*time.Millisecond)
	defer cancel()
	for wait.Err() == nil {
		reader.PollFetches(wait)
	}
	reader.Close()
	w.Leader("orders", 0).Crash()
	release()
	w.sent(done)
	w.produce(2)
}

// replacedLeader is a leader that is replaced while it waits for its followers.
func (w *workload) replacedLeader() {
	w.Broker(0).Crash()
	w.Broker(0).Restart()
	w.WaitHealthy()
	release := w.HoldReplication("orders", 0)
	done := w.send()
	w.settle()
	w.Elect("orders", 0, false)
	release()
	w.sent(done)
}

// followerOutOfSync is an election in which one replica must not take part.
func (w *workload) followerOutOfSync() {
	w.Cut(w.Broker(0), w.Broker(1))
	w.produce(3)
	w.WaitISR("orders", 0, 0, 2)
	w.Broker(0).Crash()
	w.produce(1)
}

// tooFewReplicas is a leader whose followers crash before they have a record.
func (w *workload) tooFewReplicas() {
	release := w.HoldReplication("orders", 0)
	done := w.send()
	w.settle()
	w.Broker(1).Crash()
	w.Broker(2).Crash()
	release()
	w.settle()
	w.Broker(1).Restart()
	w.sent(done)
}

// severalProducers write at the same time.
func (w *workload) severalProducers() {
	w.Leader("orders", 0).Disk(cluster.Disk{SlowWrites: 10 * time.Millisecond})
	done := make(chan error, 4)
	for i := range cap(done) {
		producer := w.client("other shop", kgo.DefaultProduceTopic("orders"))
		w.produced++
		producer.Produce(w.ctx, kgo.StringRecord(fmt.Sprintf("order of producer %d", i)), func(_ *kgo.Record, err error) { done <- err })
	}
	for range cap(done) {
		w.sent(done)
	}
	w.Leader("orders", 0).Disk(cluster.Disk{})
}

// transactions commits and aborts, with a consumer that reads only what is committed.
func (w *workload) transactions() {
	reader := w.client("bank", kgo.ConsumeTopics("payments"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	producer := w.client("payer", kgo.TransactionalID("payer"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("payments"))
	for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
		w.check(producer.BeginTransaction())
		for p := range int32(2) {
			w.check(producer.ProduceSync(w.ctx, &kgo.Record{Partition: p, Value: fmt.Appendf(nil, "payment %v", end)}).FirstErr())
		}
		poll, cancel := context.WithTimeout(w.ctx, 100*time.Millisecond)
		reader.PollFetches(poll)
		cancel()
		w.check(producer.EndTransaction(w.ctx, end))
	}
	w.read(w.client("auditor", kgo.ConsumeTopics("payments"), kgo.FetchIsolationLevel(kgo.ReadCommitted())), 4)
}

// read polls until the consumer has n records.
func (w *workload) read(reader *kgo.Client, n int) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, 2*time.Second)
	defer cancel()
	for have := 0; have < n; {
		fetches := reader.PollFetches(ctx)
		have += fetches.NumRecords()
		if fetches.Err() != nil {
			w.Fatalf("read %d records instead of %d: %v", have, n, fetches.Err())
		}
	}
}

// offsets commits offsets to a coordinator that crashes.
func (w *workload) offsets() {
	member := w.client("warehouse", kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("shop"), kgo.DisableAutoCommit())
	w.read(member, w.produced)
	records := member.UncommittedOffsets()["orders"][0]
	commit := func(offset int64) error {
		records.Offset = offset
		var err error
		member.CommitOffsetsSync(w.ctx, map[string]map[int32]kgo.EpochOffset{"orders": {0: records}},
			func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, _ *kmsg.OffsetCommitResponse, failed error) {
				err = failed
			})
		return err
	}
	w.check(commit(1))
	w.check(commit(2))
	w.settle() // until all replicas have it, whatever the answer means
	release := w.HoldReplication("__consumer_offsets", 0)
	done := make(chan error, 1)
	go func() { done <- commit(3) }()
	w.settle()
	w.Coordinator("shop").Crash()
	release()
	w.sent(done)
}

// deletedRecords deletes the first record.
func (w *workload) deletedRecords() {
	q := kmsg.NewPtrDeleteRecordsRequest()
	t, p := kmsg.NewDeleteRecordsRequestTopic(), kmsg.NewDeleteRecordsRequestTopicPartition()
	p.Offset = 1
	t.Topic, t.Partitions = "orders", append(t.Partitions, p)
	q.Topics, q.TimeoutMillis = append(q.Topics, t), 1000
	resp, err := q.RequestWith(w.ctx, w.producer)
	w.check(err)
	w.check(kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode))
}

// allStop shuts down the leader last, so that no other broker takes over.
func (w *workload) allStop() {
	w.produce(2)
	for _, id := range []int32{1, 2, 0} {
		w.Broker(id).Shutdown()
	}
}
