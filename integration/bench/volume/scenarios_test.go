package volume

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// life follows one partition from its first record to its deletion.
func life(r *run) {
	r.start(1, []int32{0, 1})
	began := time.Now()
	r.measure("produce", func() { r.produce(r.batches, traffic{}) })
	middle := began.Add(time.Since(began) / 2)
	r.measure("fetch 16 kB at a time", func() { r.fetchAll(16<<10, readUncommitted) })
	r.measure("fetch 50 MB at a time", func() { r.fetchAll(50<<20, readUncommitted) })
	r.measure("100 ListOffsets by time", func() {
		const maxTimestamp = -3
		conn := r.dialLeader()
		for range 50 {
			for _, timestamp := range []int64{middle.UnixMilli(), maxTimestamp} {
				parts := []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: timestamp}}
				q := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: parts}}}
				checkCode(ask(conn, q).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode)
			}
		}
	})
	r.measureInspection()
	r.measureRestart("crash", 0, (*minikafka.Node).Crash)
	r.measureRestart("power-off", 0, (*minikafka.Node).PowerOff)
	r.measureRestart("shutdown", 1, (*minikafka.Node).Shutdown)
	r.measureReopening("producing")
	r.measureDeletion()
	r.measureReopening("deleting")
	r.measure("delete the topic", func() {
		r.c.DeleteTopic(topic)
		r.awaitIdle()
	})
}

// copies lets a restarted, a new and a slow follower copy six partitions.
func copies(r *run) {
	r.start(6, []int32{0, 1})
	follower := r.c.Broker(1)
	follower.Crash()
	r.produce(r.batches, traffic{})
	r.measureCopy("catch-up", 1, follower.Restart)
	r.measureCopy("reassignment", 2, func() {
		moved := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: topic}
		for p := range int32(r.partitions) {
			moved.Partitions = append(moved.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: p, Replicas: []int32{0, 1, 2}})
		}
		q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
		q.Topics = append(q.Topics, moved)
		checkCode(ask(r.dialLeader(), q).(*kmsg.AlterPartitionAssignmentsResponse).ErrorCode)
	})
	r.c.Close()

	// This follower stays in the ISR, and so gets larger messages.
	r.start(6, []int32{0, 1}, minikafka.Config("replica.lag.time.max.ms", "600000"))
	var releases []func()
	for p := range int32(r.partitions) {
		releases = append(releases, r.c.HoldReplication(topic, p))
	}
	r.produce(r.batches, traffic{leaderOnly: true})
	r.c.Broker(1).Disk(minikafka.Disk{SlowWrites: 20 * time.Millisecond})
	r.measureCopy("slow follower", 1, func() {
		for _, release := range releases {
			release()
		}
	})
}

// measureCopy measures from begin until a broker has all records. A copy of large batches must keep its bounds.
func (r *run) measureCopy(operation string, broker int32, begin func()) {
	c := r.measure(operation, func() {
		begin()
		r.c.Wait(operation, func() bool {
			committed := 0
			for p := range int32(r.partitions) {
				if state := r.c.Partition(topic, p); slices.Contains(state.ISR, broker) {
					committed += int(state.HighWatermark)
				}
			}
			return committed == r.batches*r.records
		})
	})
	dataMB := float64(r.batches*r.records*r.valueBytes) / 1e6
	if r.name == large.name && (c.heapMB >= 100 || c.allocatedMB > 4*dataMB) {
		r.t.Errorf("copying %.0f MB costs %+v, want less than 100 MB of heap, and at most four times the data allocated", dataMB, c)
	}
}

// divergence loses a long tail by an unclean election: first one that was never synced, and then one that was.
func divergence(r *run) {
	r.start(1, []int32{0, 1})
	r.produce(10, traffic{})
	loseTail := func(kind string, old, next *minikafka.Node, stop func(*minikafka.Node)) {
		next.Crash()
		r.produce(r.batches, traffic{})
		stop(old)
		next.Restart()
		r.measure("unclean election, "+kind, func() {
			r.c.Elect(topic, 0, true)
			r.produce(1, traffic{})
		})
		r.measure("truncate, "+kind, func() {
			old.Restart()
			r.c.WaitISR(topic, 0)
		})
	}
	r.c.Accept("lost")
	loseTail("unsynced", r.c.Broker(0), r.c.Broker(1), (*minikafka.Node).Crash)
	loseTail("synced", r.c.Broker(1), r.c.Broker(0), (*minikafka.Node).Shutdown)
	r.measureRestart("power-off", 1, (*minikafka.Node).PowerOff)
	r.measure("audit of the loss", func() { r.c.Audit() })
}

func retention(r *run) {
	keptBytes := max(1<<20, 30*r.records*r.valueBytes)
	r.start(1, []int32{0, 1}, minikafka.Config("log.retention.check.interval.ms", "100"), minikafka.Config("log.retention.bytes", fmt.Sprint(keptBytes)))
	r.measure("produce under retention", func() { r.produce(r.batches, traffic{}) })
}

func compaction(r *run) {
	withKeys := func(kind string, keys int) {
		r.start(1, []int32{0})
		r.produce(r.batches, traffic{keys: keys})
		r.measure("compact "+kind, r.compact)
		r.measure("fetch "+kind, func() { r.fetchAll(1<<20, readUncommitted) })
		r.measure("audit "+kind, func() { r.c.Audit() })
		r.measureReopening("compacting " + kind)
		r.c.Close()
	}
	withKeys("many keys", r.batches*r.records/2)
	withKeys("100 keys", 100)
}

// shareGroup drains a backlog with the limits of Java's client.
func shareGroup(r *run) {
	r.start(1, []int32{0})
	r.produce(r.batches, traffic{})
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "workers",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}},
	}}}
	checkCode(ask(r.dialLeader(), q).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
	r.measure("drain with a share group", func() {
		ctx, cancel := context.WithTimeout(r.t.Context(), waitLimit)
		defer cancel()
		cl := r.client(kgo.ShareGroup("workers"), kgo.ConsumeTopics(topic), kgo.ShareMaxRecords(500))
		defer cl.Close()
		for got := 0; got < r.batches*r.records; {
			fetches := cl.PollFetches(ctx)
			check(fetches.Err())
			got += fetches.NumRecords()
		}
	})
}

// abortedTransactions runs transactions of one record, and aborts every other one.
func abortedTransactions(r *run) {
	r.start(1, []int32{0}, minikafka.Config("transaction.state.log.num.partitions", "1"),
		minikafka.Config("transaction.state.log.replication.factor", "1"), minikafka.Config("transaction.state.log.min.isr", "1"))
	r.measure("transact", func() {
		ctx, cancel := context.WithTimeout(r.t.Context(), waitLimit)
		defer cancel()
		r.spread(r.batches, func(writer int) func(int) {
			cl := r.client(kgo.TransactionalID(fmt.Sprint("shop-", writer)), kgo.ProducerLinger(0))
			context.AfterFunc(ctx, cl.Close)
			return func(i int) {
				check(cl.BeginTransaction())
				check(cl.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: fmt.Append(nil, i%100), Value: fmt.Append(nil, i)}).FirstErr())
				check(cl.EndTransaction(ctx, i%2 == 0))
			}
		})
	})
	r.measureInspection()
	r.measure("read_committed, 16 kB at a time", func() { r.fetchAll(16<<10, readCommitted) })
	r.measure("read_committed, 1 MB at a time", func() { r.fetchAll(1<<20, readCommitted) })
	r.measureRestart("crash", 0, (*minikafka.Node).Crash)
	r.measureDeletion()
	r.measure("compact the records", r.compact)
	r.measure("compact the markers", r.compact)
	r.measureReopening("compacting")
}

func manyProducers(r *run) {
	r.start(1, []int32{0, 1})
	r.measure("one batch for each producer id", func() { r.produce(r.batches, traffic{ownProducerID: true}) })
	r.measureInspection()
	r.measureRestart("crash", 0, (*minikafka.Node).Crash)
	r.measureDeletion()
	r.measureReopening("deleting")
}

func offsetCommits(r *run) {
	r.start(1, []int32{0})
	cl := r.client() // It waits until the group has a coordinator.
	_, err := offsetCommit("readers", topic, 0).RequestWith(r.t.Context(), cl)
	check(err)
	cl.Close()
	coordinator := r.c.Coordinator("readers")
	r.measure("commit", func() {
		r.spread(r.batches, func(int) func(int) {
			conn := r.dial(coordinator)
			return func(i int) {
				checkCode(ask(conn, offsetCommit("readers", topic, i+1)).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
			}
		})
	})
	r.measure("failover of the coordinator", func() {
		coordinator.Crash()
		r.c.Wait("the committed offset", func() bool { return r.c.CommittedOffset("readers", topic, 0) > 0 })
	})
	coordinator.Restart()
	r.measureReopening("committing")
}

func offsetCommit(group, topic string, offset int) *kmsg.OffsetCommitRequest {
	parts := []kmsg.OffsetCommitRequestTopicPartition{{Offset: int64(offset), LeaderEpoch: -1}}
	return &kmsg.OffsetCommitRequest{Version: 8, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: parts}}}
}
