package server_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// reassigned starts a reassignment of orders-0 and waits until every broker knows
// of its end.
func (c *cluster) reassigned(adm *kadm.Client, to ...int32) {
	c.t.Helper()
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign("orders", 0, to)
	r, err := adm.AlterPartitionAssignments(c.ctx(), req)
	noError(c.t, "reassign", err)
	noError(c.t, "reassign", r["orders"][0].Err)
	c.eventually(fmt.Sprintf("replicas %v", to), func() bool {
		for _, b := range c.brokers {
			if p := b.Image().Topics.Get("orders").Partitions[0]; !slices.Equal(p.Replicas, to) || len(p.ISR) != len(to) {
				return false
			}
		}
		return true
	})
}

// TestReassignment moves a partition repeatedly while records are produced to it, and then
// finds every record.
func TestReassignment(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 4, nil)
	c.createTopic("orders", 1, 2, map[string]string{"min.insync.replicas": "2"})
	adm := c.kadm()
	c.reassigned(adm, 1, 2)
	producer := c.kgo(kgo.DefaultProduceTopic("orders"), kgo.RequiredAcks(kgo.AllISRAcks()))
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var sent atomic.Int64
	all.Go(func() {
		for ctx.Err() == nil {
			n := sent.Load()
			if err := producer.ProduceSync(c.ctx(), &kgo.Record{Key: fmt.Append(nil, n), Value: make([]byte, 100)}).FirstErr(); err != nil {
				t.Errorf("record %d: %v", n, err)
				return
			}
			sent.Add(1)
		}
	})
	more := func() {
		t.Helper()
		before := sent.Load()
		c.eventually("another record", func() bool { return sent.Load() > before })
	}
	more()
	epoch := c.oldestImage().Topics.Get("orders").Partitions[0].LeaderEpoch
	c.reassigned(adm, 2, 3)
	if p := c.oldestImage().Topics.Get("orders").Partitions[0]; p.Leader != 2 || p.LeaderEpoch != epoch+1 {
		t.Errorf("after a move away from the leader: %+v, the epoch was %d", *p, epoch)
	}
	if p := c.oldestImage().Topics.Get("orders").Partitions[0]; p.Reassigning() {
		t.Errorf("it has ended, and is still in progress: %+v", *p)
	}
	listed, err := adm.ListPartitionReassignments(c.ctx(), nil)
	if err != nil || len(listed) != 0 {
		t.Errorf("listed afterwards: %v, %v", listed, err)
	}
	c.reassigned(adm, 3, 4, 1)
	c.reassigned(adm, 1, 3)
	c.eventually("the replicas that are gone", func() bool {
		id := c.id("orders", 0)
		return c.brokers[2].Replicas.Replica(id) == nil && c.brokers[4].Replicas.Replica(id) == nil
	})
	more()
	stop()
	all.Wait()
	consumed(t, c, "orders", int(sent.Load()))
}

// TestReassignmentList sees a reassignment that cannot end, and cancels it.
func TestReassignmentList(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	c.createTopic("orders", 1, 2, nil)
	adm := c.kadm()
	c.reassigned(adm, 1, 2)
	c.crash(3)
	c.eventually("broker 3 fenced", func() bool { return c.oldestImage().Brokers[3].Fenced })
	adm = c.kadm() // does not know of the dead broker
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign("orders", 0, []int32{2, 3})
	r, err := adm.AlterPartitionAssignments(c.ctx(), req)
	noError(t, "reassign", err)
	noError(t, "reassign", r["orders"][0].Err)
	list := func(topics ...kmsg.ListPartitionReassignmentsRequestTopic) string {
		t.Helper()
		req := kmsg.NewPtrListPartitionReassignmentsRequest()
		req.Topics = topics
		l := c.dial(1).ask(req).(*kmsg.ListPartitionReassignmentsResponse)
		s := ""
		for _, topic := range l.Topics {
			for _, p := range topic.Partitions {
				s += fmt.Sprint(topic.Topic, " ", p.Partition, " ", p.Replicas, " ", p.AddingReplicas, " ", p.RemovingReplicas)
			}
		}
		return s
	}
	named := func(name string, partition int32) kmsg.ListPartitionReassignmentsRequestTopic {
		return kmsg.ListPartitionReassignmentsRequestTopic{Topic: name, Partitions: []int32{partition}}
	}
	for _, got := range []string{list(), list(named("orders", 0), named("nope", 0))} {
		if got != "orders 0 [2 3 1] [3] [1]" {
			t.Errorf("listed as %s", got)
		}
	}
	if got := list(named("orders", 7)); got != "" {
		t.Errorf("of another partition: %s", got)
	}
	producer := c.kgo(kgo.DefaultProduceTopic("orders"))
	noError(t, "produce meanwhile", producer.ProduceSync(c.ctx(), kgo.StringRecord("x")).FirstErr())
	req = nil
	req.CancelAssign("orders", 0)
	r, err = adm.AlterPartitionAssignments(c.ctx(), req)
	noError(t, "cancel", err)
	noError(t, "cancel", r["orders"][0].Err)
	if got := list(); got != "" {
		t.Errorf("after it was cancelled: %s", got)
	}
	p := c.oldestImage().Topics.Get("orders").Partitions[0]
	replicas := slices.Sorted(slices.Values(p.Replicas))
	if !slices.Equal(replicas, []int32{1, 2}) {
		t.Errorf("after it was cancelled: %+v", *p)
	}
	start := time.Now()
	noError(t, "produce afterwards", producer.ProduceSync(c.ctx(), kgo.StringRecord("x")).FirstErr())
	t.Logf("a record after %v", time.Since(start))
}

// consumed reads a topic from its start, and expects so many records with keys of
// their own.
func consumed(t *testing.T, c *cluster, topic string, n int) {
	t.Helper()
	consumer := c.kgo(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	seen := map[string]bool{}
	for len(seen) < n {
		f := consumer.PollFetches(c.ctx())
		if err := f.Err(); err != nil {
			t.Fatalf("after %d of %d records: %v", len(seen), n, err)
		}
		f.EachRecord(func(r *kgo.Record) {
			if seen[string(r.Key)] {
				t.Fatalf("key %s twice", r.Key)
			}
			seen[string(r.Key)] = true
		})
	}
}
